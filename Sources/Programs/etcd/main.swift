import CAllocator
import CPlatform
import Forwarding
import GRPCProxy
import Server

unsafe platform_report_crashes(commit)  // CommitPlugin defines it
allocator_return_freed_pages()
let words = CommandLine.arguments.dropFirst()
if words.first == "gateway" { ForwardingProgram.main(Array(words.dropFirst())) }
if words.first == "grpc-proxy" { ProxyProgram.main(Array(words.dropFirst())) }
if Daemon.isShortOfMemory { allocator_keep_no_freed_pages() }
Daemon.main(commit: commit)
