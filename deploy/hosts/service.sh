# shellcheck shell=bash disable=SC2154 # steps.sh reads the settings
# Asks systemd about the service of a host: its user, its name for the host, and whether it runs.

# properties HOST NAME... prints properties of the service on one line, each between spaces.
properties() {
	local name flags=() lines
	for name in "${@:2}"; do flags+=(-p "$name"); done
	# shellcheck disable=SC2029 # the words are quoted for the host's shell
	lines=$(ssh "$1" "$(quote systemctl show "${flags[@]}" "$service")") || return
	printf ' %s \n' "${lines//$'\n'/ }"
}

# user_on HOST prints the service's user if ssh logs in as root, whose new files that user could not
# use. A dynamic user exists only while the service runs, and systemd gives it its directories.
user_on() {
	local unit pattern=' User=([^ ]+) '
	unit=$(properties "$1" User DynamicUser) || fail "cannot ask $1 for the service's user"
	[[ $unit != *' DynamicUser=yes '* && $unit =~ $pattern ]] || return 0
	[[ $(shell_on "$1" 'id -u') != 0 ]] || printf '%s\n' "${BASH_REMATCH[1]}"
}

# hand_over HOST DIRECTORY gives the service's user the files that root has created in a directory.
hand_over() {
	local user
	user=$(user_on "$1")
	if [[ $user ]] && succeeds "$1" test -d "$2"; then on "$1" chown -R "$user" "$2/."; fi
}

# prepare_store HOST gives the service's user the directory of a new store, which that user cannot
# create on a new volume. It creates only a path that the unit or env names, because check_data_dir
# takes an existing directory for the right one.
prepare_store() {
	local user unit
	user=$(user_on "$1")
	[[ $user ]] || return 0
	unit=$(on "$1" systemctl cat "$service")
	[[ ! -f $workdir/env ]] || unit+=$'\n'$(cat "$workdir/env")
	if [[ "$unit " == *"${data_dir%/}"[[:space:]/\"\']* ]]; then
		on "$1" umask 022 '&&' mkdir -p "$(dirname "$data_dir")" '&&' mkdir -p -m 700 "$data_dir"
	fi
	# shellcheck disable=SC2016 # the host expands it
	if shell_on "$1" '[ -d "$1" ] && ! ls "$1/" | grep -qvxF lost+found' "$data_dir"; then
		on "$1" chown "$user" "$data_dir/."
	fi
}

# check_names HOSTS fails if a unit is missing, or if it takes its address or its certificate from
# a host name that differs from the one in the scripts' certificates and in env.
check_names() {
	local host unit name variable value
	for host in $1; do
		unit=$(on "$host" systemctl cat "$service") || fail "$host lacks the service $service"
		[[ ! -f $workdir/env ]] || unit+=$'\n'$(cat "$workdir/env") # it overrides the unit
		for variable in RAFTACTOR_ADDRESS RAFTACTOR_TLS; do
			value=$(sed -n -e '/^[[:space:]]*[#;]/d' -e "s/.*$variable=\([^ ]*\).*/\1/p" <<<"$unit")
			value=${value##*$'\n'}
			[[ $value == *%[Hl]* ]] || continue
			name=$(on "$host" uname -n)
			[[ $value == *%H* ]] || name=${name%%.*}
			# A unit may add a domain, as in %H.example.com.
			[[ $host == "$name" || ($host == "$name".* && $value == *%[Hl]"${host#"$name"}"*) ]] ||
				fail "$host calls itself $name, and its unit has $variable=$value:" \
					"use the name $name, rename the host, or put $host into the unit"
		done
	done
}

# check_not_renamed HOSTS is check_names for a script that starts hosts without new certificates.
# It accepts a different name if the host has a certificate for it, as from another issuer.
check_not_renamed() {
	local host
	for host in $1; do
		# shellcheck disable=SC2016 # the host expands it
		if shell_on "$host" '[ -e "$1/$2.crt" ] && [ ! -e "$1/$(uname -n).crt" ]' \
			"$config_dir" "$host"; then
			check_names "$host"
		fi
	done
}

# is_crashing STATE reports whether the properties of a service show that its program has exited,
# and that systemd will start it again. The state "failed" may also follow an operator's stop.
is_crashing() { [[ $1 == *' SubState=auto-restart'* ]]; }

# begin_watch forgets the results of check_services.
begin_watch() { restart_counts='' exits_seen=''; }

# check_services HOSTS fails with the journal if the program of a host does not run. It tolerates a
# single exit, which two checks may see: before the restart, and after it. It also tolerates a lost
# connection.
check_services() {
	local host state count pattern=' NRestarts=([0-9]+) '
	for host in $1; do
		state=$(properties "$host" ActiveState SubState NRestarts) || continue
		case $state in
		*' ActiveState=failed '* | *' ActiveState=inactive '*) fail_with_journal "$host" ;;
		esac
		count=0
		[[ ! $state =~ $pattern ]] || count=${BASH_REMATCH[1]}
		if is_crashing "$state" ||
			[[ $restart_counts == *" $host="* && $restart_counts != *" $host=$count "* ]]; then
			[[ $exits_seen != *" $host "*" $host "* ]] || fail_with_journal "$host"
			exits_seen+=" $host "
		fi
		[[ $restart_counts == *" $host=$count "* ]] || restart_counts+=" $host=$count "
	done
}

fail_with_journal() {
	on "$1" journalctl --no-pager -n 30 -u "$service" >&2 || true
	fail "the program of $1 does not run: its journal is above"
}

# watch HOSTS COMMAND... runs a command that waits for the hosts, and ends it if their program does
# not run. A start by systemctl succeeds even if the program exits at once.
watch() (
	announce "$(quote "${@:2}")"
	set -m # a process group of its own, because raftctl may be a script with children
	"${@:2}" &
	waiter=$! tenths=0 next=20
	set +m
	trap 'kill -- "-$waiter" 2>/dev/null || kill "$waiter" 2>/dev/null' EXIT
	trap 'exit 130' HUP INT TERM
	begin_watch
	while kill -0 "$waiter" 2>/dev/null; do
		sleep 0.1
		((++tenths >= next)) || continue
		check_services "$1"
		next=$((tenths + 20 + tenths / 20)) # each check is a login, so a long wait makes fewer
	done
	trap - EXIT
	wait "$waiter"
)
