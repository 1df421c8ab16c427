import Glibc

/// Linux's `O_PATH` and `AT_EMPTY_PATH`, which Glibc hides. Closing such a descriptor releases no lock.
private let (pathOnly, emptyPath): (Int32, Int32) = (0o10000000, 0x1000)

/// Gives a file or folder that root has just made to the owner of the folder in which it lies.
///
/// It stays root's in a folder that is open to everybody or to root's group, such as a volume of a container,
/// where root may lack the right to open the files of others. So does a link, which that owner could have
/// aimed at any file. A file system without owners refuses, which does no harm.
package func leaveToOwner(_ path: String) {
    guard geteuid() == 0, let name = path.split(separator: "/").last else { return }
    let folder = unsafe open(String(path[..<name.startIndex]) + ".", pathOnly | O_CLOEXEC)
    guard folder >= 0 else { return }
    defer { close(folder) }
    var (above, status) = (stat(), stat())
    guard unsafe fstat(folder, &above) == 0, above.st_uid != 0,
        above.st_mode & (above.st_gid == getegid() ? S_IWOTH | S_IWGRP : S_IWOTH) == 0
    else { return }
    let file = unsafe openat(folder, String(name), pathOnly | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { return }
    defer { close(file) }
    guard unsafe fstat(file, &status) == 0, status.st_uid == 0 else { return }
    let kind = status.st_mode & S_IFMT
    guard kind == S_IFDIR || kind == S_IFREG && status.st_nlink == 1 else { return }
    _ = unsafe fchownat(file, "", above.st_uid, above.st_gid, emptyPath)
}
