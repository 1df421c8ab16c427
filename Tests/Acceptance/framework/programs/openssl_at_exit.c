// Preloaded into a program, it says whether a thread could still use OpenSSL after the handlers of `exit`.
#include <openssl/crypto.h>
#include <stdio.h>

__attribute__((destructor)) static void report(void) {
    int works = OPENSSL_init_crypto(0, NULL);
    (void)fputs(works ? "OpenSSL works\n" : "OpenSSL is torn down\n", stderr);
}
