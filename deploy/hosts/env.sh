# shellcheck shell=bash disable=SC2154 # steps.sh sets workdir and port
# Reads and edits the operator's file env. As for systemd, the last assignment of a variable counts,
# and its value may have quotes, spaces, CRLF and several lines.

# split_env NAME reads a file from its input. It sets env_value to the value of a variable, without
# spaces and quotes, and env_before and env_after to the other lines around the assignment.
split_env() {
	local line bare is_open=''
	env_value='' env_before='' env_after=''
	while IFS= read -r line || [[ $line ]]; do
		bare=${line//[[:space:]]/}
		if [[ $is_open ]]; then
			env_value=${env_value%\\}$bare
		elif [[ $bare == "$1="* ]]; then
			env_value=${bare#*=} env_before+=$env_after env_after=''
		else
			env_after+=$line$'\n'
			continue
		fi
		case $env_value in
		\"*\" | \'*\') is_open='' ;;
		\"* | \'* | *\\) is_open=yes ;;
		*) is_open='' ;;
		esac
	done
	env_value=${env_value//[\"\']/}
}

# list_in NAME prints the entries of a variable in its input, without their ports: "1=db1 2=db2".
list_in() {
	local entry list=''
	split_env "$1"
	for entry in ${env_value//,/ }; do list+=" ${entry%:*}"; done
	printf '%s\n' "${list# }"
}

# read_env sets env_founders and env_join to the lists in env.
read_env() {
	[[ -f $workdir/env ]] || fail "$workdir/env is missing: set workdir to its directory"
	env_founders=$(list_in RAFTACTOR_FOUNDERS <"$workdir/env")
	env_join=$(list_in RAFTACTOR_JOIN <"$workdir/env")
	[[ $env_join ]] || fail "$workdir/env has no RAFTACTOR_JOIN with the hosts"
}

# set_env NAME LIST sets a variable to the addresses of a list. An empty list deletes the variable.
set_env() {
	local file=$workdir/env line=''
	[[ -z $2 ]] || line=$1=$(addresses "$2")
	announce "set ${line:-no $1} in $file"
	split_env "$1" <"$file"
	[[ -z $line ]] || line+=$'\n'
	cp -p "$file" "$file.new" # it keeps the permissions
	printf '%s' "$env_before$line$env_after" >"$file.new"
	mv "$file.new" "$file"
}

# create_env HOSTS makes the hosts the founders in env. Other variables stay.
create_env() {
	: >>"$workdir/env"
	set_env RAFTACTOR_JOIN "$1"
	set_env RAFTACTOR_FOUNDERS "$(numbered "$1" 1)"
}

# rename_in_env OLD NEW [ID] replaces a host in both lists. A founder keeps its ID by default.
rename_in_env() {
	local entry renamed=''
	read_env
	for entry in $env_founders; do
		[[ ${entry#*=} != "$1" ]] || entry=${3:-${entry%%=*}}=$2
		renamed+=" $entry"
	done
	set_env RAFTACTOR_FOUNDERS "$renamed"
	renamed=''
	for entry in $env_join; do
		[[ $entry != "$1" ]] || entry=$2
		contains "$renamed" "$entry" || renamed+=" $entry"
	done
	set_env RAFTACTOR_JOIN "$renamed"
}

# numbered HOSTS ID prints a list of founders whose IDs begin at ID.
numbered() {
	local host next=$2 list=''
	for host in $1; do list+=" $((next++))=$host"; done
	printf '%s\n' "${list# }"
}

# id_of FOUNDERS HOST prints the ID of a founder, or nothing.
id_of() {
	local entry
	for entry in $1; do
		[[ ${entry#*=} != "$2" ]] || printf '%s\n' "${entry%%=*}"
	done
}

# check_id ID HOST fails if env gives the ID to a different host.
check_id() {
	local entry
	for entry in $env_founders; do
		[[ $entry != "$1="* || $entry == "$1=$2" ]] || fail "the ID $1 is taken by ${entry#*=}"
	done
}
