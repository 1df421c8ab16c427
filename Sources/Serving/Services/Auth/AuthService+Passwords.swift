import EtcdAPI
import HTTP
import Net
import Scheduling
import Store
import Wire

/// A name and the password that came with it.
struct Login: Sendable {
    var name: [UInt8]
    var password: [UInt8]

    var byteCount: Int { name.count + password.count }
}

/// What the pools of threads do. Passwords take long on purpose, so they have a pool apart from the jobs.
package enum SlowWork: Sendable, Hashable {
    /// Answered by `matched`.
    case verify(password: [UInt8], hash: [UInt8])
    /// Answered by `hashed` or `refused`.
    case hash(password: [UInt8], cost: Int)
    /// Answered by `done`.
    case job(BackgroundJob)
}

/// The result of `SlowWork`.
package enum SlowResult: Sendable, Equatable {
    case matched(Bool)
    case hashed([UInt8])
    case done
    /// The work was not begun before its deadline.
    case overdue
    /// The text goes to the client with code 2.
    case refused(String)
}

extension SlowWork {
    /// Does the work on the calling thread.
    package func perform() -> SlowResult {
        switch self {
        case .verify(let password, let hash):
            return .matched(Bcrypt.verify(password, hash: hash))
        case .job(let job):
            job.run()
            return .done
        case .hash(let password, let cost):
            var generator = SystemRandomNumberGenerator()
            let salt = (0..<Bcrypt.saltSize).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
            do throws(Bcrypt.Refusal) {
                return .hashed(try Bcrypt.hash(password, cost: cost, salt: salt))
            } catch .tooLong {
                return .refused("bcrypt: password length exceeds 72 bytes")
            } catch {
                return .refused("bcrypt: password contains a zero byte")
            }
        }
    }
}

/// A call that waits for the result of `SlowWork`.
enum PasswordWaiter {
    case userAdd(GRPCCall, Login, options: [UInt8]?)
    case userChangePassword(GRPCCall, Login)
    case authenticate(GRPCCall, Login, AuthCredentials)

    var call: (GRPCCall, Method) {
        switch self {
        case .userAdd(let call, _, _): (call, .userAdd)
        case .userChangePassword(let call, _): (call, .userChangePassword)
        case .authenticate(let call, _, _): (call, .authenticate)
        }
    }

    var login: Login {
        switch self {
        case .userAdd(_, let login, _), .userChangePassword(_, let login), .authenticate(_, let login, _):
            login
        }
    }

    /// Clients take turns, and so do the user names that one client asks for: before its login a client is
    /// known by its address only, which it may share with others.
    var lane: Lane { Lane(client: call.0.account?.name.hashValue ?? 0, part: login.name.hashValue) }
}

/// Authenticate, and the two calls that set a password. The log contains no password unless a member runs
/// etcd 3.4. The hash is made before the entry is proposed, because its salt is random.
///
///     Authenticate:  read round ──▶ bcrypt ──▶ entry ──▶ token
///                                     ▲──────────┘ the auth revision has moved since the hash was read
extension AuthService {
    // Setting one.

    func userAdd(_ call: GRPCCall, _ request: Fields) {
        let options = request.has(3) ? request.bytes(3) : nil
        let hasNoPassword = (request.message(3)?.number(1) ?? 0) != 0
        let login = Login(name: request.bytes(1), password: hasNoPassword ? [] : request.bytes(2))
        if hasNoPassword { return proposeUser(call, login, options: options, hash: []) }
        hash(login.password, for: .userAdd(call, login, options: options))
    }

    private func proposeUser(_ call: GRPCCall, _ login: Login, options: [UInt8]?, hash: [UInt8]) {
        var entry: [UInt8] = []
        entry.appendField(1, login.name)
        entry.appendField(2, context.compatibility.logged(password: login.password))
        if let options { entry.appendField(3, always: options) }
        entry.appendField(4, hash.base64)
        requests.proposeOrRefuse(call, .userAdd, .authUserAdd, entry, .auth(call, .userAdd))
    }

    /// An empty password leaves the user without a hash, so that none fits.
    func userChangePassword(_ call: GRPCCall, _ request: Fields) {
        let login = Login(name: request.bytes(1), password: request.bytes(2))
        if login.password.isEmpty { return proposePassword(call, login, hash: []) }
        hash(login.password, for: .userChangePassword(call, login))
    }

    private func proposePassword(_ call: GRPCCall, _ login: Login, hash: [UInt8]) {
        var entry: [UInt8] = []
        entry.appendField(1, login.name)
        entry.appendField(2, context.compatibility.logged(password: login.password))
        entry.appendField(3, hash.base64)
        requests.proposeOrRefuse(
            call, .userChangePassword, .authUserChangePassword, entry, .auth(call, .userChangePassword))
    }

    private func hash(_ password: [UInt8], for waiter: PasswordWaiter) {
        start(.hash(password: password, cost: context.limits.bcryptCost), for: waiter)
    }

    // Checking one.

    func authenticate(_ call: GRPCCall, _ login: Login) { requests.reads.gather(.authenticate(call, login)) }

    /// Checks the password of an Authenticate after its read round, or again when the auth store has changed.
    func checkPassword(_ call: GRPCCall, _ login: Login) {
        do {
            let credentials = try context.auth.credentials(of: login.name)
            start(
                .verify(password: login.password, hash: credentials.hash),
                for: .authenticate(call, login, credentials))
        } catch .authNotEnabled {
            responder.finish(call, .authenticate, GRPCStatus(.authNotEnabled))
        } catch {
            refuseLogin(call, of: error == .noPasswordUser ? login.name : nil, error)
        }
    }

    private func refuseLogin(_ call: GRPCCall, of user: [UInt8]?, _ error: StoreError) {
        responder.counters.failedLogins += 1
        context.log?.reportFailedLogin(call, user: user)
        responder.finish(call, .authenticate, GRPCStatus(error))
    }

    private func proposeToken(_ call: GRPCCall, _ login: Login, _ credentials: AuthCredentials) {
        var entry: [UInt8] = []
        entry.appendField(1, login.name)
        if case .simple = context.auth.provider { entry.appendField(3, SimpleTokens.drawLetters()) }
        requests.proposeOrRefuse(
            call, .authenticate, .authenticate, entry, .token(call, login, checkedAt: credentials.revision))
    }

    func respondToken(_ call: GRPCCall, _ login: Login, checkedAt revision: UInt64, _ outcome: AuthOutcome) {
        guard case .token(let header, let authRevision, let simple) = outcome else {
            fatalError("\(outcome) is no token")
        }
        guard authRevision == revision else { return checkPassword(call, login) }
        guard case .web(let tokens) = context.auth.provider else {
            let token = SimpleTokens.renumbered(simple, by: context.compatibility.numbersTokensEarly ? -1 : 0)
            return respondAuth(
                call, .authenticate, .token(revision: header, authRevision: authRevision, token))
        }
        guard let token = tokens.sign(user: login.name, revision: authRevision) else {
            return responder.finish(call, .authenticate, .verifyOnly)
        }
        respondAuth(call, .authenticate, .token(revision: header, authRevision: authRevision, token))
    }

    // The worker.

    private func start(_ work: SlowWork, for waiter: PasswordWaiter) {
        let (id, call, size) = (requests.drawID(), waiter.call.0, waiter.login.byteCount)
        // Logins of an ordinary size are limited by their number, so that they hold back no other request.
        if size > 1024 { call.requestMemory = call.reserveRequest(bytes: size) }
        passwords.insert(waiter, id: id, deadline: requests.deadline)
        context.engine.work(id, work, in: waiter.lane)
    }

    /// Has to be called with the result of a password thread.
    func worked(_ id: UInt64, _ result: SlowResult) {
        guard let waiter = passwords.remove(id) else { return }
        let (call, method) = waiter.call
        call.releaseRequest()
        guard call.isOpen else { return }
        responder.refreshTerm()
        switch (waiter, result) {
        case (_, .overdue): responder.finish(call, method, requests.timeoutStatus())
        case (_, .refused(let text)): responder.finish(call, method, GRPCStatus(.unknown, text))
        case (.userAdd(_, let login, let options), .hashed(let hash)):
            proposeUser(call, login, options: options, hash: hash)
        case (.userChangePassword(_, let login), .hashed(let hash)):
            proposePassword(call, login, hash: hash)
        case (.authenticate(_, let login, let credentials), .matched(true)):
            proposeToken(call, login, credentials)
        case (.authenticate(_, let login, _), .matched(false)):
            refuseLogin(call, of: login.name, .authenticationFailed)
        default: fatalError("\(result) does not answer \(waiter)")
        }
    }

    /// Ends a call that gets no result from the password threads.
    private func fail(_ waiter: PasswordWaiter, _ status: GRPCStatus) {
        let (call, method) = waiter.call
        call.releaseRequest()
        responder.finish(call, method, status)
    }

    func tick() {
        for waiter in passwords.removeExpired(now: requests.now) { fail(waiter, requests.timeoutStatus()) }
    }

    func endAll(_ status: GRPCStatus) {
        for waiter in passwords.removeAll() { fail(waiter, status) }
    }
}
