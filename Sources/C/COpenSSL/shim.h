#pragma once
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

// What OpenSSL offers as macros, which Swift does not see.

/// Nobody is asked for the password of a key file.
static inline int openssl_no_password(char *buffer, int size, int isForWriting, void *user) {
  (void)buffer, (void)size, (void)isForWriting, (void)user;
  return -1;
}

static inline EVP_PKEY *openssl_read_private_key(BIO *file) {
  return PEM_read_bio_PrivateKey(file, NULL, openssl_no_password, NULL);
}

/// A public key, or that of a certificate.
static inline EVP_PKEY *openssl_read_public_key(BIO *file) {
  EVP_PKEY *key = PEM_read_bio_PUBKEY(file, NULL, openssl_no_password, NULL);
  if (key) return key;
  (void)BIO_seek(file, 0);
  X509 *certificate = PEM_read_bio_X509(file, NULL, openssl_no_password, NULL);
  if (!certificate) return NULL;
  key = X509_get_pubkey(certificate);
  X509_free(certificate);
  return key;
}

/// The oldest and the newest version that is spoken; 0: the newest there is.
static inline void openssl_set_versions(SSL_CTX *context, int oldest, int newest) {
  SSL_CTX_set_min_proto_version(context, oldest);
  SSL_CTX_set_max_proto_version(context, newest);
}

/// Keeps OpenSSL from reading the host's openssl.cnf, and from freeing its locks in `exit`, when other
/// threads may still use them. This has no effect once the program has used OpenSSL.
static inline void openssl_start(void) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT, NULL);
}

// The key exchanges of Go's crypto/tls. OpenSSL would add the finite fields, of which the largest takes 140
// ms before the client has shown who it is. A client sends its shares for those with a star.
#if OPENSSL_VERSION_NUMBER >= 0x30500000L
#define OPENSSL_GO_GROUPS "*X25519MLKEM768:SecP256r1MLKEM768:SecP384r1MLKEM1024:*X25519:P-256:P-384:P-521"
#else
#define OPENSSL_GO_GROUPS "X25519:P-256:P-384:P-521"
#endif

/// No renegotiation, no session kept, and no buffers held by an idle connection. The algorithms are Go's, in
/// its order. They are listed here and the strength of keys is checked by the module TLS, so no security
/// level applies.
static inline void openssl_configure(SSL_CTX *context, int oldest, int newest) {
  SSL_CTX_set_security_level(context, 0);
  SSL_CTX_set1_sigalgs_list(
      context,
      "rsa_pss_rsae_sha256:ecdsa_secp256r1_sha256:ed25519:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:"
      "rsa_pkcs1_sha256:rsa_pkcs1_sha384:rsa_pkcs1_sha512:ecdsa_secp384r1_sha384:ecdsa_secp521r1_sha512");
  SSL_CTX_set1_groups_list(context, OPENSSL_GO_GROUPS);
  SSL_CTX_set_ciphersuites(
      context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  openssl_set_versions(context, oldest, newest);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_num_tickets(context, 0);
}

/// Writes into the tickets of this session when the first certificate of the other side's chain expires.
static inline void openssl_resume_until(SSL *ssl, int64_t end) {
  SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &end, sizeof end);
}

/// A client whose chain has expired since it got its ticket must show its certificates again.
static inline SSL_TICKET_RETURN openssl_on_ticket(
    SSL *ssl, SSL_SESSION *session, const unsigned char *name, size_t nameSize, SSL_TICKET_STATUS status,
    void *user) {
  (void)ssl, (void)name, (void)nameSize, (void)user;
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  void *end = NULL;
  size_t size = 0;
  SSL_SESSION_get0_ticket_appdata(session, &end, &size);
  if (SSL_SESSION_get0_peer(session) && (size != sizeof(int64_t) || *(int64_t *)end < time(NULL)))
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

/// A server gives out a ticket with which a client that comes back is spared the certificates. The keys of
/// the tickets are the context's: who comes back after it was replaced shows them again.
static inline void openssl_resume_sessions(SSL_CTX *context) {
  static const unsigned char name[] = "swift-etcd";
  SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_session_id_context(context, name, sizeof name - 1);
  SSL_CTX_set_session_ticket_cb(context, NULL, openssl_on_ticket, NULL);
}

/// The name a client asks for (SNI).
static inline void openssl_ask_for_host(SSL *ssl, const char *name) {
  SSL_set_tlsext_host_name(ssl, name);
}

/// What a BIO's last call did: 1 when there was nothing to read, and it is to be tried again later.
static inline void openssl_bio_set_retry_read(BIO *bio, int retry) {
  BIO_clear_retry_flags(bio);
  if (retry) BIO_set_retry_read(bio);
}

/// How many certificates the other side has sent. Its own is the first one.
static inline int openssl_presented_count(const X509_STORE_CTX *check) {
  const int count = sk_X509_num(X509_STORE_CTX_get0_untrusted(check));
  return count < 0 ? 0 : count;
}

static inline X509 *openssl_presented(const X509_STORE_CTX *check, int place) {
  return sk_X509_value(X509_STORE_CTX_get0_untrusted(check), place);
}

static inline X509 *openssl_decode_certificate(const unsigned char *bytes, long size) {
  return d2i_X509(NULL, &bytes, size);
}

/// A private key in the form of PKCS #1, PKCS #8 or SEC 1.
static inline EVP_PKEY *openssl_decode_private_key(const unsigned char *bytes, long size) {
  return d2i_AutoPrivateKey(NULL, &bytes, size);
}

/// Appends a certificate to those that are sent behind the own one. Returns 1 on success.
static inline int openssl_add_to_chain(SSL_CTX *context, const unsigned char *bytes, long size) {
  X509 *certificate = openssl_decode_certificate(bytes, size);
  const int result = certificate && SSL_CTX_add1_chain_cert(context, certificate);
  X509_free(certificate);
  return result;
}

/// Renames the key usage in the parsed form of a certificate. The bytes that are sent and signed are kept
/// apart from that form, and stay as they are.
static inline void openssl_hide_key_usage(X509 *certificate) {
  X509_EXTENSION *usage = X509_get_ext(certificate, X509_get_ext_by_NID(certificate, NID_key_usage, -1));
  if (usage) X509_EXTENSION_set_object(usage, OBJ_nid2obj(NID_netscape_comment));
}

static inline int openssl_revoked_count(X509_CRL *list) {
  const int count = sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list));
  return count < 0 ? 0 : count;  // there is no empty list
}

static inline const ASN1_INTEGER *openssl_revoked_serial(X509_CRL *list, int place) {
  return X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(X509_CRL_get_REVOKED(list), place));
}

static inline void openssl_rewind(BIO *file) { (void)BIO_seek(file, 0); }

/// A new key on a curve by its name; null where that fails.
static inline EVP_PKEY *openssl_make_key(const char *curve) { return EVP_EC_gen(curve); }

static inline void openssl_free(void *memory) { OPENSSL_free(memory); }
