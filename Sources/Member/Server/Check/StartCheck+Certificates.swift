import DaemonConfiguration
import Recovery
import Store
import TLS
import Telemetry

// The member's certificates against its own authorities and names. The other members are taken to have the
// same settings.
extension StartCheck {
    /// `areAccepted` says that all other members have answered a call. Returns the reason for which none of
    /// them could call this one, or nil if they can or that is not certain.
    mutating func checkCertificates(_ security: MemberSecurity, _ cluster: Cluster, areAccepted: Bool)
        -> String?
    {
        if security.uses.isEmpty { certificates.add(.fact, "none are given") }
        for use in security.uses { checkEnds(use) }
        if let client = security.client { checkForClients(client) }
        if let flaw = security.peerPortFlaw {
            certificates.add(
                .warning,
                "\(flaw), so an application can act as a member. Give the members an authority of their "
                    + "own, or set --peer-cert-allowed-cn (docs/SECURITY.md)")
        }
        guard let calling = security.calling else { return nil }
        let caller = calling.identity.current
        // Each member may have an authority of its own, and trust only those of the others.
        let mayBeForeign =
            areAccepted || !cluster.others.isEmpty && caller.authorityCount >= cluster.others.count
        func weight(_ error: TLSError) -> CheckPoint.Weight {
            error == .nameNotAllowed || error == .unknownAuthority && mayBeForeign ? .warning : .problem
        }
        guard let peer = security.peer else { return nil }
        if let error = caller.refusal(by: peer.identity.current) {
            certificates.add(areAccepted ? .warning : weight(error), describe(error, calling, "as a client"))
        }
        var obstacles: [String] = []
        for url in cluster.ownURLs where url.scheme == .https {
            let host = calling.identity.settings.serverName ?? url.host
            guard let error = peer.identity.current.refusal(by: caller, host: host) else { continue }
            let text = describe(error, peer, "at \(url)")
            certificates.add(weight(error), text)
            if weight(error) == .problem { obstacles.append(text) }
        }
        return obstacles.count == cluster.ownURLs.count ? obstacles.first : nil
    }

    private mutating func checkEnds(_ use: MemberSecurity.Use) {
        let credentials = use.identity.current
        for expiry in credentials.expiries {
            let left = expiry.seconds - WallTime.seconds()
            let subject = "--\(use.flag(expiry.part)): \(expiry.file)"
            if left < 0 {
                certificates.add(.problem, "\(subject) has expired. Renew it")
            } else if left / 86_400 < Renewal.warningDays {
                certificates.add(.warning, "\(subject) expires in \(left / 86_400) days. Renew it")
            }
        }
        for (part, text) in credentials.weaknesses {
            certificates.add(.warning, "--\(use.flag(part)): \(text)")
        }
    }

    /// The authorities of the client port sign the certificates of clients. They need not have signed the
    /// member's.
    private mutating func checkForClients(_ use: MemberSecurity.Use) {
        let own = use.identity.current
        let authorities = configuration.security.client.trustedCAFile
        let client =
            authorities.isEmpty
            ? nil : try? TLSCredentials(.client, TLSSettings(peer: .signed(by: authorities)))
        for url in configuration.cluster.advertiseClientURLs where url.scheme == .https {
            guard let error = own.flaw(host: url.host) ?? client.flatMap({ own.refusal(by: $0) }) else {
                continue
            }
            certificates.add(
                error == .unknownAuthority ? .warning : .problem, describe(error, use, "at \(url)"))
        }
    }

    private func describe(_ error: TLSError, _ use: MemberSecurity.Use, _ role: String) -> String {
        let remedy =
            switch error {
            case .unknownAuthority:
                "Add its authority to --\(use.flag(.authorities)), or its intermediate ones to its own file"
            case .nameNotAllowed: "The other members must allow its name"
            default: "Issue it anew (docs/operating/tls.md)"
            }
        let file = use.identity.settings.certificateFile ?? ""
        return "--\(use.flag(.certificate)): \(file) would be refused \(role): \(error). \(remedy)"
    }
}
