import COpenSSL

// Connects OpenSSL with the bytes on the wire by a BIO that has no buffer of its own: it reads the bytes
// given to `TLSSession.received`, and writes into the output of the session. Its data is the session, which
// frees the BIO with the SSL in `deinit`.

/// The session of a BIO.
func session(_ bio: OpaquePointer?) -> TLSSession {
    guard let data = unsafe BIO_get_data(bio) else {
        fatalError("OpenSSL reads or writes for a TLS connection that no longer exists.")
    }
    return unsafe Unmanaged<TLSSession>.fromOpaque(data).takeUnretainedValue()
}

private func onRead(_ bio: OpaquePointer?, _ bytes: UnsafeMutablePointer<CChar>?, _ count: Int32) -> Int32 {
    let room = unsafe UnsafeMutableRawBufferPointer(start: bytes, count: Int(count))
    let taken = unsafe session(bio).takeInput(into: room)
    unsafe openssl_bio_set_retry_read(bio, taken == 0 ? 1 : 0)
    return taken == 0 ? -1 : Int32(taken)
}

private func onWrite(_ bio: OpaquePointer?, _ bytes: UnsafePointer<CChar>?, _ count: Int32) -> Int32 {
    unsafe openssl_bio_set_retry_read(bio, 0)
    unsafe session(bio).addOutput(UnsafeRawBufferPointer(start: bytes, count: Int(count)))
    return count
}

private func onControl(_: OpaquePointer?, _ command: Int32, _: Int, _: UnsafeMutableRawPointer?) -> Int {
    command == BIO_CTRL_FLUSH ? 1 : 0
}

/// Makes the type of these BIOs. The caller frees it after the last BIO of this type.
func makeWireMethod() -> OpaquePointer {
    guard let made = unsafe BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session") else {
        fatalError("OpenSSL has no memory to describe how TLS connections read and write.")
    }
    _ = unsafe BIO_meth_set_read(made, onRead)
    _ = unsafe BIO_meth_set_write(made, onWrite)
    _ = unsafe BIO_meth_set_ctrl(made, onControl)
    return unsafe made
}

/// Makes the BIO of a session.
func makeWireBIO(_ method: OpaquePointer, _ session: TLSSession) -> OpaquePointer {
    guard let bio = unsafe BIO_new(method) else {
        fatalError("OpenSSL has no memory for the input and output of a TLS connection.")
    }
    unsafe BIO_set_data(bio, Unmanaged.passUnretained(session).toOpaque())
    unsafe BIO_set_init(bio, 1)
    return unsafe bio
}
