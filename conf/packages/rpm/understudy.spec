# The files are laid out before rpmbuild begins: it only packs them.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload @PAYLOAD@
# The package records neither when nor where it was built.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: understudy
Version: @VERSION@
Release: 1
Summary: Failover daemon that takes over only on proof
License: MIT
Group: System/Management
Packager: The understudy authors
AutoReqProv: no
Requires(pre): coreutils, gzip
Requires: glibc >= 2.28, libstdc++.so.6()(64bit), libgcc_s.so.1()(64bit), systemd

%description
understudy keeps services running on clusters of two to eight nodes. A service
runs on one node. If that node fails, another node starts the service, but only
with proof that the first node has stopped it.

The package contains its own Node. It neither needs nor changes that of the
system.

%install
cp -a @TREE@/. %{buildroot}/

%pre
set -e
@COMMON@
if [ "$1" = watch ]; then
	rm -f "$0"
	watch_transaction "$2"
elif [ "$1" = 1 ]; then
	refuse_source
else
	folder=$(mktemp -d /run/understudy.XXXXXX)
	trap 'rm -rf "$folder"' EXIT
	# The command ha of the new version, to check the configuration. Each line is a comment,
	# because rpmlint takes minutes for so many lines of anything else.
	tr -d '#' <<'END' | base64 -d | gunzip >"$folder/checker"
@CHECKER@
END
	prepare_upgrade "$folder/checker"
	if [ -e "$paused" ]; then
		# rpm deletes this script when it ends.
		cp "$0" /run/understudy.watch
		systemd-run --quiet --unit="$safety_net-$$" sh /run/understudy.watch watch "$PPID" || :
	fi
fi

%posttrans
@COMMON@
use_directories_of_unit
has_systemd && systemctl daemon-reload
status=0
end_transaction || status=$?
[ "$status" != 0 ] || renew_witness
rm -rf "$previous"
exit "$status"

%post
@COMMON@
[ ! -e "$paused" ] || echo unpacked >"$paused"
[ "$1" != 1 ] || systemctl preset "$unit" >/dev/null 2>&1 || :
if [ "$1" = 1 ] && has_systemd && configuration && systemctl is-enabled --quiet "$unit"; then
	systemctl daemon-reload
	systemctl start "$unit" || say "the daemon did not start. Type: ha check"
fi

%preun
set -e
@COMMON@
[ "$1" != 0 ] || prepare_removal
[ "$1" != 0 ] || systemctl disable "$unit" >/dev/null 2>&1 || :

%postun
if [ "$1" = 0 ]; then
	rm -rf /usr/lib/understudy /usr/lib/understudy.previous /usr/lib/understudy.refused
	! [ -d /run/systemd/system ] || systemctl daemon-reload || :
fi

%files
%defattr(-,root,root)
%config(noreplace) /etc/ha
%config(noreplace) /etc/needrestart
/usr/bin/ha
/usr/lib/firewalld/services/*.xml
/usr/lib/systemd/system/ha.service
/usr/lib/systemd/system-preset/90-understudy.preset
/usr/lib/understudy
/usr/share/bash-completion/completions/ha
/usr/share/fish/vendor_completions.d/ha.fish
/usr/share/zsh/site-functions/_ha
%doc /usr/share/doc/understudy
%doc /usr/share/man/man1/*
%doc /usr/share/man/man5/*
%doc /usr/share/man/man7/*

%changelog
* @DATE@ The understudy authors - @VERSION@-1
- See NEWS.gz.
