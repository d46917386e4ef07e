# What the scripts of the packages share. The build puts this text into each of them.

program=/usr/lib/understudy
previous=$program.previous
refused=$program.refused
unit=ha.service
local_units=/etc/systemd/system
# Says that the daemon was stopped for an upgrade. A reboot ends that too: the unit is enabled.
paused=/run/understudy.paused
safety_net=understudy-upgrade
# Only for the first start of a new version: it must not try again and again.
trial=/run/systemd/system/$unit.d/95-understudy-upgrade.conf

# Debian's policy for SELinux does not let the scripts of a package run a Node that compiles.
case $(id -Z 2>/dev/null || :) in *:dpkg_script_t:*) export NODE_OPTIONS=--jitless ;; esac

say() {
	printf 'understudy: %s\n' "$@" >&2
}

has_systemd() {
	[ -d /run/systemd/system ]
}

words_of_unit() {
	systemctl show --property="$1" "$unit" 2>/dev/null | sed "s/^$1=//"
}

use_word() {
	case $1 in
	HA_CONF=* | HA_STATE=* | HA_RUN=* | HA_NODE=*) export "${1?}" ;;
	esac
}

# Lines such as HA_CONF="/srv/ha". systemd ignores the blanks and the quotes around a value.
use_file() {
	[ -r "$1" ] || return 0
	blank='[[:space:]]*'
	while read -r line; do
		use_word "$line"
	done <<END
$(sed -e "s/^$blank//; s/$blank\$//; s/^\(HA_[A-Z]*\)$blank=$blank/\1=/" \
		-e "s/=\"\(.*\)\"\$/=\1/; s/='\(.*\)'\$/=\1/" "$1")
END
}

# The daemon may have other directories, by its environment or by its options. The commands below
# must ask the same ones. Files of the unit count more than its Environment=, options count most.
use_directories_of_unit() {
	has_systemd || return 0
	set -f
	for word in $(words_of_unit Environment); do use_word "$word"; done
	set +f
	# The names may be patterns.
	for word in $(words_of_unit EnvironmentFiles); do
		case $word in /*) use_file "$word" ;; esac
	done
	before=
	set -f
	for word in $(words_of_unit ExecStart); do
		case $before in
		--conf) use_word "HA_CONF=$word" ;;
		--state) use_word "HA_STATE=$word" ;;
		--run) use_word "HA_RUN=$word" ;;
		--nodename) use_word "HA_NODE=$word" ;;
		esac
		before=$word
	done
	set +f
}

configuration() {
	directory=${HA_CONF:-/etc/ha}
	[ -e "$directory/cluster.conf" ] || [ -e "$directory/nodes" ]
}

# Such as "active". "activating" is a start, or the time before systemd tries it again.
unit_state() {
	systemctl is-active "$unit" 2>/dev/null || :
}

# Only these states say that there is no daemon, and that none is about to start.
unit_runs() {
	has_systemd || return 1
	case $(unit_state) in inactive | failed | unknown) return 1 ;; esac
}

daemon_answers() {
	"$program/bin/ha" version --json 2>/dev/null | grep -q '"daemon": *"'
}

# Waits up to a minute for a daemon that is starting.
daemon_comes() {
	tries=60
	until daemon_answers; do
		has_systemd && [ "$(unit_state)" = activating ] && [ "$tries" -gt 0 ] || return 1
		tries=$((tries - 1))
		sleep 1
	done
}

node_of() {
	for node in "$1"/node_modules/node-linux-*/bin/node; do
		[ ! -x "$node" ] || echo "$node"
	done
}

# The services that run on this node, or may run: one name a line. A daemon that does not answer has
# left its last status.
services_here() {
	"$program/bin/ha" status --json 2>/dev/null | "$(node_of "$program")" -e '
		const text = require("node:fs").readFileSync(0, "utf8");
		const {node, services} = text === "" ? {services: {}} : JSON.parse(text);
		const ended = ["STOPPED", "START_READY", "START_FAILED", "FROZEN_STOP"];
		for (const [name, {instances}] of Object.entries(services)) {
			const here = instances[node];
			if (here && !(ended.includes(here.state) && here.avail !== "up")) console.log(name);
		}'
}

# Why the watchdog or the guard ("$1") would act while no daemon runs. Empty: it would not. Fails if
# the daemon does not say it.
risk_of() {
	"$program/bin/ha" status --json 2>/dev/null | "$(node_of "$program")" -e '
		const status = JSON.parse(require("node:fs").readFileSync(0, "utf8"));
		if (!status.daemon.reachable) process.exit(1);
		console.log(status[process.argv[1]]?.keepRisk ?? "");' "$1" 2>/dev/null
}

refuse_reset() {
	if ! risk=$(risk_of watchdog) || ! ending=$(risk_of guard); then
		say "the daemon does not report its watchdog. Nothing was replaced. Look at: ha status"
		return 1
	fi
	if [ -z "$risk" ]; then
		[ -n "$ending" ] || return 0
		say "the guard would end the services during the upgrade: $ending." "Nothing was replaced." \
			"Repeat the upgrade when all nodes are back, or move the services away first: ha drain"
		return 1
	fi
	say "the watchdog would reset this node during the upgrade: $risk." "Nothing was replaced."
	case $risk in
	*nowayout*) say "Type: ha drain. Reboot this node, repeat the upgrade, then type: ha undrain" ;;
	*) say "Repeat the upgrade when all nodes are back." \
		"If it can not wait, stop the services of class data on this node first: ha stop SVC" ;;
	esac
	return 1
}

end_safety_net() {
	systemctl stop "$safety_net.service" 2>/dev/null || :
	# systemd keeps a unit that has failed, and then refuses a new one of this name.
	systemctl reset-failed "$safety_net.service" 2>/dev/null || :
}

forget_pause() {
	rm -f "$paused"
	end_safety_net
}

# If the package manager is killed, nobody else starts the daemon again. This does it 5 minutes
# after the command `$1` has ended. If that fails, nothing is started.
set_safety_net() {
	end_safety_net
	start="rm -f $trial; systemctl daemon-reload; systemctl start $unit"
	systemd-run --quiet --unit="$safety_net" \
		sh -c "${1:-true} && sleep 300 || exit 0; $start" || :
}

# Stops the daemon and leaves the services running. The other nodes wait for its return.
pause_daemon() {
	if ! daemon_comes; then
		if ! unit_runs; then
			# An earlier attempt may have stopped it. Its safety net must not start the daemon while
			# files are replaced.
			if [ "$(systemctl is-active "$safety_net.service" 2>/dev/null)" = active ]; then
				: >"$paused"
				set_safety_net
			fi
			return 0
		fi
		say "the daemon runs or is starting, but does not answer. Nothing was replaced." \
			"Look at: journalctl -u ha" \
			"To upgrade without it, type: systemctl stop ha. This may stop services of this node."
		return 1
	fi
	if ! unit_runs; then
		say "a daemon runs here that systemd did not start. Nothing was replaced." \
			"Type: ha daemon stop --keep. Repeat the upgrade, then start the daemon again."
		return 1
	fi
	refuse_reset || return 1
	: >"$paused"
	# It first waits for running actions, so nobody knows how long it takes to end.
	set_safety_net "timeout 3600 tail --pid=$(words_of_unit MainPID) -f /dev/null"
	code=0
	said=$("$program/bin/ha" daemon stop --keep --yes) || code=$?
	# 75: it has confirmed the stop, but its process still runs.
	if [ "$code" = 75 ] && daemon_ends; then code=0; fi
	if [ "$code" != 0 ]; then
		# It may still end. Then the safety net starts it again.
		rm -f "$paused"
		say "the daemon could not be stopped. Nothing was replaced." \
			"If it ends within an hour, it is started again 5 minutes later." \
			"To prevent this, type: systemctl stop $safety_net"
		return 1
	fi
	case $said in
	*"its watchdog "* | *"the guard will end "*)
		# A node has become silent meanwhile. A new daemon may still come in time.
		rm -f "$paused"
		! start_unit || end_safety_net
		say "$said" "So the daemon is started again. Nothing was replaced." \
			"Look at ha status, then repeat the upgrade."
		return 1
		;;
	esac
	set_safety_net
}

# Waits up to a minute for a daemon that has confirmed its stop.
daemon_ends() {
	tries=60
	while unit_runs; do
		[ "$tries" -gt 0 ] || return 1
		tries=$((tries - 1))
		sleep 1
	done
}

# Hard links: they cost no space, and new files do not change what they lead to.
keep_previous() {
	rm -rf "$previous"
	cp -al "$program" "$previous" 2>/dev/null || {
		rm -rf "$previous"
		cp -a "$program" "$previous"
	} || {
		rm -rf "$previous"
		say "no room for a copy of the installed version in ${program%/*}. Nothing was replaced."
		return 1
	}
}

# After a failed upgrade the old files are in use. The package manager knows the new ones.
undo_put_back() {
	[ -d "$refused" ] || return 0
	rm -rf "$previous"
	mv "$program" "$previous"
	mv "$refused" "$program"
}

# On purpose without policy-rc.d: this daemon ran before the upgrade, and its services still run.
start_unit() {
	systemctl reset-failed "$unit" 2>/dev/null || :
	systemctl start "$unit" && daemon_answers
}

# Starts the new version, or puts the old one back and starts that.
resume_daemon() {
	[ -e "$paused" ] || return 0
	has_systemd || return 0
	set_safety_net
	mkdir -p "${trial%/*}"
	# systemd sends this signal when a start takes too long. TERM would stop the services.
	printf '[Service]\nRestart=no\nKillSignal=SIGKILL\n' >"$trial"
	systemctl daemon-reload || :
	came=yes
	start_unit || came=no
	if [ "$came" = no ]; then
		# KILL, because TERM would stop the services.
		systemctl kill --kill-who=main --signal=KILL "$unit" 2>/dev/null || :
		systemctl stop "$unit" 2>/dev/null || :
	fi
	rm -f "$trial"
	rmdir "${trial%/*}" 2>/dev/null || :
	systemctl daemon-reload || :
	if [ "$came" = yes ]; then
		forget_pause
		return 0
	fi
	put_back
	return 1
}

put_back() {
	say "the daemon of the new version did not start. Look at: journalctl -u ha"
	if [ ! -d "$previous" ]; then
		say "there is no old version to go back to. The services run, but nobody watches them."
		return 0
	fi
	rm -rf "$refused"
	mv "$program" "$refused"
	mv "$previous" "$program"
	start_old_version
}

start_old_version() {
	if start_unit; then
		forget_pause
		say "the old version runs again, and watches the services."
	else
		say "the old version did not start either. The services run, but nobody watches them."
	fi
}

# rpm has no script for an upgrade that fails after %pre. This one runs beside the package manager,
# whose process id is `$1`, until the daemon runs again. After 5 minutes the safety net starts it.
watch_transaction() {
	tries=300
	while [ -e "$paused" ] && kill -0 "$1" 2>/dev/null; do
		[ "$tries" -gt 0 ] || return 0
		tries=$((tries - 1))
		sleep 1
	done
	end_transaction
}

# %post writes into the file `$paused` when all files of the new version are in their place.
end_transaction() {
	[ -e "$paused" ] || return 0
	if [ -s "$paused" ]; then
		resume_daemon
		return
	fi
	say "the new version was not installed completely."
	if [ -d "$previous" ]; then
		rm -rf "$refused"
		mv "$program" "$refused"
		mv "$previous" "$program"
		rm -rf "$refused"
	fi
	systemctl daemon-reload || :
	start_old_version
}

from_source() {
	[ -d "$program" ] && [ -e "$program/package-lock.json" ] && return 0
	[ -f /etc/systemd/system/ha.service ] && [ ! -L /etc/systemd/system/ha.service ]
}

refuse_source() {
	from_source || return 0
	say "understudy is installed here from its sources. Nothing was replaced." \
		"The services can stay up meanwhile. Type:" \
		"  mkdir -p /run/systemd/system/$unit.d" \
		"  printf '[Service]\\nRuntimeDirectoryPreserve=yes\\n' >/run/systemd/system/$unit.d/keep.conf" \
		"  systemctl daemon-reload" \
		"  ha daemon stop --keep --yes" \
		"  rm -f /usr/local/bin/ha /etc/systemd/system/ha.service" \
		"  [ ! -d $program ] || mv $program /root/understudy-source" \
		"  systemctl daemon-reload" \
		"and install the package again. It starts the daemon."
	exit 1
}

# `$1` is the command ha of the new version, in one file.
check_configuration() {
	configuration || return 0
	node=$(node_of "$program")
	[ -n "$node" ] || return 0
	HA_PROGRAM=ha "$node" "$1" check >/run/understudy.check 2>&1 || code=$?
	# 0: no error. Other codes than 78 say that the check itself could not run.
	if [ "${code:-0}" = 78 ]; then
		cat /run/understudy.check >&2
		rm -f /run/understudy.check
		say "the new version refuses this configuration. Nothing was replaced." \
			"Correct the errors above, then repeat the upgrade."
		exit 1
	fi
	rm -f /run/understudy.check
}

prepare_upgrade() {
	use_directories_of_unit
	check_configuration "$1"
	[ -d "$refused" ] || keep_previous
	pause_daemon
	undo_put_back
}

# Writes the units of the new version, and restarts the port. The leases stay.
renew_witness() {
	[ -e "${HA_CONF:-/etc/ha}/witness/witness.json" ] && has_systemd || return 0
	[ "$(systemctl is-active ha-witness.service 2>/dev/null)" = active ] || return 0
	"$program/bin/ha" witness renew ||
		say "the witness did not start with the new version. Type: ha witness create"
}

# A witness needs the program, and its clusters would lose it unawares.
refuse_witness() {
	has_systemd || return 0
	running=$(systemctl list-units --plain --no-legend --state=active,activating,reloading \
		'ha-witness*.service')
	[ -n "$running" ] || return 0
	say "this machine is a witness. Nothing was removed. To see its clusters: ha witness" \
		"Give them another witness, then type: systemctl stop 'ha-witness*'" \
		"Then repeat the removal."
	return 1
}

# Its settings stay, so "ha witness create" can bring it back.
remove_witness_units() {
	! has_systemd || systemctl stop 'ha-witness*' 2>/dev/null || :
	for kind in service timer; do
		rm -f "$local_units"/ha-witness*."$kind" "$local_units"/*.wants/ha-witness*."$kind"
	done
}

# Fails while services or a witness run here. Else stops the daemon.
prepare_removal() {
	refuse_witness || return 1
	use_directories_of_unit
	if ! services=$(services_here); then
		unit_runs || return 0
		say "the daemon runs, but ha can not ask it. Look at: journalctl -u ha"
		return 1
	fi
	if [ -n "$services" ]; then
		daemon_answers || say "the daemon does not run. Type first: systemctl start ha"
		say "these services run on this node, or may run:" "$services" \
			"Move them to another node: ha drain" \
			"On the last node, stop them: ha stop SVC --force" \
			"If PostgreSQL is to run without ha, type instead: ha config remove SVC --hand-back" \
			"Then repeat the removal."
		return 1
	fi
	if daemon_answers && ! unit_runs; then
		say "a daemon runs here that systemd did not start. Type: ha daemon stop" \
			"Then repeat the removal."
		return 1
	fi
	! has_systemd || systemctl stop "$unit" 2>/dev/null || ! unit_runs || return 1
	"$program/bin/ha" hook uninstall >/dev/null 2>&1 || :
	remove_witness_units
}
