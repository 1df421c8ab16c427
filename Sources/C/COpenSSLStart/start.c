// Keeps OpenSSL from reading the host's openssl.cnf, in every program that has the module Journal.
//
// OpenSSL reads that file at its first use, even for a plain hash. etcd does not, and the file can name
// providers that a static program cannot load. So this runs before main. The client library does not have it,
// because the start of somebody else's program is not ours to change.
#include <openssl/crypto.h>

__attribute__((constructor)) static void ignore_configuration(void) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
