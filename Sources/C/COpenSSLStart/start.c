// Starts OpenSSL as `openssl_start` of COpenSSL does, in every program that has the module Journal.
//
// OpenSSL starts itself at its first use, even for a plain hash. It would read the host's openssl.cnf, which
// can name providers that a static program cannot load. It would also have `exit` free its locks under the
// threads that still run. So this runs before main. The client library does not have it, because the start of
// somebody else's program is not ours to change.
#include <openssl/crypto.h>

__attribute__((constructor)) static void start_openssl(void) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT, NULL);
}
