import CPlatform

/// Names and addresses by the rules of Go's resolver: /etc/hosts, then the DNS. Every call blocks, and reads
/// the files of the system anew.
///
/// The C library is asked only for exact names in the DNS. By itself it would take one line of /etc/hosts,
/// not find a name with a final dot there, and give up the search list at the first domain that is refused.
package enum HostNames {
    /// The addresses of a name, or none if it is unknown.
    package static func resolve(_ name: String) -> [String] {
        (try? addresses(of: name, port: 0).get())?.compactMap(\.host) ?? []
    }

    static func addresses(of host: String, port: UInt16) -> Resolver.Answer {
        if host.contains(":") || host.allSatisfy({ $0.isNumber || $0 == "." }) { return ask(host, port) }
        let listed = HostsFile.system.addresses(of: host).flatMap { (try? ask($0, port).get()) ?? [] }
        if !listed.isEmpty { return .success(listed) }
        var reason = unknownName
        for candidate in SearchList.system.candidates(for: host) {
            let answer = ask(candidate, port)
            guard case .failure(.resolution(_, let code)) = answer else { return answer }
            if reason == unknownName { reason = code }
        }
        return .failure(.resolution(host: host, code: reason))
    }

    /// All names of an address, without their final dots.
    static func names(of address: SocketAddress) -> [String] {
        let listed = HostsFile.system.names(of: address)
        if !listed.isEmpty { return listed }
        return ServiceRecord.ask(address.reverseName, isService: false)?.map(\.target) ?? []
    }

    /// EAI_NONAME.
    private static let unknownName: Int32 = -2

    private static func ask(_ host: String, _ port: UInt16) -> Resolver.Answer {
        var addresses = [platform_address](
            repeating: platform_address(), count: NetLimits.comparedAddressesMax)
        var code: Int32 = 0
        let count = unsafe platform_resolve(host, port, &addresses, Int32(addresses.count), &code)
        guard count > 0 else { return .failure(.resolution(host: host, code: code)) }
        return .success(addresses.prefix(Int(count)).map { SocketAddress($0) })
    }
}
