#include "CPlatform.h"
#include <string.h>

// The processor's instruction for eight bytes and for one, and whether this processor has it.
#if defined(__x86_64__)
#include <nmmintrin.h>
#include <wmmintrin.h>
#define CRC_TARGET "sse4.2,pclmul"
#define crc_of_word _mm_crc32_u64
#define crc_of_half _mm_crc32_u32
#define crc_of_byte _mm_crc32_u8
#define has_instruction() (__builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul"))
#elif defined(__AARCH64EL__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define CRC_TARGET "+crc"
#define crc_of_word __crc32cd
#define crc_of_half __crc32cw
#define crc_of_byte __crc32cb
#define has_instruction() (getauxval(AT_HWCAP) & HWCAP_CRC32)
#endif

// Bytewise table for processors without the instruction, filled at load time (0x82f63b78 is the
// reflected Castagnoli polynomial).
static uint32_t table[256];

static uint32_t crc_by_table(uint32_t state, const uint8_t *p, size_t length) {
  while (length--) state = table[(state ^ *p++) & 0xff] ^ (state >> 8);
  return state;
}

#ifdef CRC_TARGET
// The instruction takes up to three cycles and one may begin in each, so three lanes of this many bytes
// are computed side by side.
enum { LANE = 256 };

// What a lane of zeros makes of each byte of a state. A checksum is linear: the state after two lanes is
// the first one's, moved on by a lane of zeros, XOR the second one's from 0.
static uint32_t lane_of_zeros[4][256];

// Entry n is x to the power of 64 n - 33. A carry-less product with it, reduced by the instruction, moves a
// state on by n words of zeros. That serves the shorter lanes of what is left, such as most records.
static uint32_t words_of_zeros[2 * LANE / 8];

static uint32_t moved_on(uint32_t state) {
  return lane_of_zeros[0][state & 0xff] ^ lane_of_zeros[1][state >> 8 & 0xff] ^
         lane_of_zeros[2][state >> 16 & 0xff] ^ lane_of_zeros[3][state >> 24];
}
#endif

__attribute__((constructor)) static void fill_tables(void) {
  for (uint32_t i = 0; i < 256; i++) {
    uint32_t value = i;
    for (int bit = 0; bit < 8; bit++) value = (value >> 1) ^ (0x82f63b78u & (0u - (value & 1)));
    table[i] = value;
  }
#ifdef CRC_TARGET
  static const uint8_t zeros[LANE];
  words_of_zeros[1] = 1;
  for (int words = 2; words < 2 * LANE / 8; words++)
    words_of_zeros[words] = crc_by_table(words_of_zeros[words - 1], zeros, 8);
  for (int place = 0; place < 4; place++)
    for (int bit = 0; bit < 8; bit++) {
      uint32_t one = crc_by_table(1u << (8 * place + bit), zeros, LANE);
      for (uint32_t i = 0; i < 256; i++)
        if (i >> bit & 1) lane_of_zeros[place][i] ^= one;
    }
#endif
}

#ifdef CRC_TARGET
#define WITH_INSTRUCTIONS __attribute__((target(CRC_TARGET)))

// The states of three lanes of `size` bytes, of which the first begins with `state` and the others with 0.
WITH_INSTRUCTIONS static inline void three_lanes(uint64_t lanes[3], uint32_t state, const uint8_t *p,
                                                 size_t size) {
  uint64_t first = state, second = 0, third = 0;
  for (size_t at = 0; at < size; at += 8) {
    uint64_t words[3];
    for (int lane = 0; lane < 3; lane++) memcpy(&words[lane], p + lane * size + at, 8);
    first = crc_of_word(first, words[0]);
    second = crc_of_word(second, words[1]);
    third = crc_of_word(third, words[2]);
  }
  lanes[0] = first, lanes[1] = second, lanes[2] = third;
}

#if defined(__x86_64__)
WITH_INSTRUCTIONS static inline uint64_t product(uint64_t state, size_t words) {
  __m128i factor = _mm_cvtsi64_si128(words_of_zeros[words]);
  return (uint64_t)_mm_cvtsi128_si64(_mm_clmulepi64_si128(_mm_cvtsi64_si128((int64_t)state), factor, 0));
}
#endif

WITH_INSTRUCTIONS static uint32_t crc_by_instruction(uint32_t state, const uint8_t *p, size_t length) {
  uint64_t lanes[3];
  for (; length >= 3 * LANE; p += 3 * LANE, length -= 3 * LANE) {
    three_lanes(lanes, state, p, LANE);
    state = moved_on(moved_on((uint32_t)lanes[0]) ^ (uint32_t)lanes[1]) ^ (uint32_t)lanes[2];
  }
#if defined(__x86_64__)
  if (length >= 3 * 64) {
    size_t words = length / 24;
    three_lanes(lanes, state, p, 8 * words);
    state = (uint32_t)(crc_of_word(0, product(lanes[0], 2 * words) ^ product(lanes[1], words)) ^ lanes[2]);
    p += 24 * words, length -= 24 * words;
  }
#endif
  for (uint64_t word; length >= 8; p += 8, length -= 8) {
    memcpy(&word, p, 8);
    state = (uint32_t)crc_of_word(state, word);
  }
  if (length >= 4) {
    uint32_t half;
    memcpy(&half, p, 4);
    state = crc_of_half(state, half);
    p += 4, length -= 4;
  }
  while (length--) state = crc_of_byte(state, *p++);
  return state;
}
#endif

uint32_t platform_crc32c(uint32_t crc, const void *bytes, size_t length) {
#ifdef CRC_TARGET
  if (has_instruction()) return ~crc_by_instruction(~crc, bytes, length);
#endif
  return ~crc_by_table(~crc, bytes, length);
}
