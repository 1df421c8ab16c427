# tools/make-rpm gives the macros contents, release_number and commit.
# Everything here must work with rpm 4.11 (CentOS 7).
%global _binary_payload w6.gzdio
%global _build_id_links none
# The programs stay as they are: the server needs its symbols for /debug/pprof.
%global __os_install_post %{nil}
%global debug_package %{nil}

Name: swift-etcd
Version: %{release_number}
Release: %{commit}
Summary: Replicated key-value store that speaks etcd's protocols
Group: System Environment/Daemons
License: Apache-2.0
AutoReqProv: no
Requires: /bin/bash
Requires(pre): /usr/sbin/useradd
Provides: etcd = 3.7
Obsoletes: etcd < 4

%description
A server for the clients, flags, ports and files of etcd v3, in Swift, with
its client etcdctl. Static programs, a systemd unit and the environment file
of the install guide, /etc/etcd/etcd.conf.

%install
cp --archive "%{contents}/." "%{buildroot}"

%pre
getent group etcd >/dev/null || groupadd --system etcd
getent passwd etcd >/dev/null ||
  useradd --system --gid etcd --home-dir /var/lib/etcd --shell /sbin/nologin etcd
# rpm would replace settings of the distribution's etcd that were never edited.
if [ "$1" = 1 ] && [ -e /etc/etcd/etcd.conf ]; then
  cp --archive /etc/etcd/etcd.conf /etc/etcd/etcd.conf.kept
fi
# rpm overwrites files that were copied by hand, and no package could bring those back.
kept=/opt/etcd-before-rpm
for file in /usr/bin/etcd /usr/bin/etcdctl /usr/bin/etcdutl /usr/lib/systemd/system/etcd.service; do
  if [ "$1" = 1 ] && [ -e "$file" ]; then
    mkdir -p "$kept" && cp -p --backup=numbered "$file" "$kept" || exit 1
    echo "$file is kept in $kept"
  fi
done

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable etcd.service etcd-archive-copy.service || :
  systemctl stop etcd.service etcd-archive-copy.service || :
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

# The unit is not started: a member must know its cluster first.
%posttrans
if [ -e /etc/etcd/etcd.conf.kept ]; then mv /etc/etcd/etcd.conf.kept /etc/etcd/etcd.conf; fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%files
%defattr(-,root,root)
/usr/bin/*
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/*
/usr/share/fish/*/*
/usr/share/zsh/site-functions/*
%doc /usr/share/man/man1/*
%doc /usr/share/doc/swift-etcd
%dir /etc/etcd
%config(noreplace) /etc/etcd/*
# The data stays when the package is erased, because rpm removes only an empty folder.
%dir %attr(0700,etcd,etcd) /var/lib/etcd
