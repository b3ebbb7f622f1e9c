# shellcheck shell=bash disable=SC2154 # steps.sh sets workdir and port
# Reads and edits the operator's file env, with the syntax of EnvironmentFile in systemd.exec(5).
# The last assignment of a variable counts, and its value may have quotes, spaces, CRLF and several
# lines. systemd skips a line that it does not understand. The scripts refuse it.

# split_env FILE NAME reads a file from its input. It sets env_value to the value of a variable,
# without quotes, and env_before and env_after to the other lines around the assignment. For a list
# of addresses, it also checks the value.
split_env() {
	local LC_ALL=C file=$1 text rest before='' line name value
	local blank=$'[ \t]*' end=$'(\r\n|\r|\n)' single="'[^']*'" double='"([^"\]|\\.)*"'
	local bare=$'([^\'" \t\r\n\\]|\\\\.)([^\r\n\\]|\\\\.)*' comment=$'([#;][^\r\n]*)?'
	local right="($blank($single|$double))*$blank($bare)?"
	local assignment="^$blank([A-Za-z_][A-Za-z0-9_]*)$blank=($right)$end"
	local remark="^$blank$comment$end" continued="^$blank$comment\\\\"$'\n[ \t]*[^#;[:space:]]'
	read_text "$file"
	env_value='' env_before='' env_after='' rest=$text
	[[ $text != $'\xef\xbb\xbf'* ]] || refuse_line 'save the file without a byte order mark'
	while [[ $rest ]]; do
		name=''
		if [[ $rest =~ $assignment ]]; then
			line=${BASH_REMATCH[0]} name=${BASH_REMATCH[1]} value=${BASH_REMATCH[2]}
			check_variable
		elif [[ $rest =~ $continued ]]; then
			refuse_line 'before systemd 254, this backslash makes the next line a comment'
		elif [[ $rest =~ $remark ]]; then
			line=${BASH_REMATCH[0]}
		else
			refuse_line 'want NAME=VALUE, without export, and with all quotes closed'
		fi
		if [[ $name == "$2" ]]; then
			env_value=$value env_before+=$env_after env_after=''
		else
			env_after+=$line
		fi
		before+=$line rest=${rest:${#line}}
	done
}

refuse_line() { fail_in "$file" "$before" "$rest" "$@"; }

# check_variable is the part of split_env that checks one assignment, and unquotes a list.
check_variable() {
	local ours='^[Rr][Aa][Ff][Tt][Aa][Cc][Tt][Oo][Rr]_' swallowed=$'[\r\n][ \t]*RAFTACTOR_[A-Z_]*='
	local space='[[:space:]]*' id='' form=HOST entry list
	[[ ! $value =~ $swallowed ]] || refuse_line 'a quote or a backslash joins this line to the next'
	[[ ! $name =~ $ours || $name != *[a-z]* ]] || refuse_line 'want the name in capitals'
	[[ $name == RAFTACTOR_JOIN || $name == RAFTACTOR_FOUNDERS ]] || return 0
	[[ $name == RAFTACTOR_JOIN ]] || id="[0-9]+$space=$space" form=ID=HOST
	value=${value//\\$'\n'/}
	value=${value//[\"\']/}
	entry="$space($id([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:]+]):$port$space)?"
	list="^$entry(,$entry)*\$"
	[[ $value =~ $list ]] || refuse_line "want only $form:$port, separated by commas"
	value=${value//[[:space:]]/}
}

# list_in FILE NAME prints the entries of a variable in its input, without ports: "1=db1 2=db2".
list_in() {
	local entry list=''
	split_env "$1" "$2"
	for entry in ${env_value//,/ }; do list+=" ${entry%:*}"; done
	printf '%s\n' "${list# }"
}

# env_list NAME is list_in for the operator's env.
env_list() {
	[[ -f $workdir/env ]] || fail "$workdir/env is missing: set workdir to its directory"
	# shellcheck disable=SC2094 # the argument only names the input
	list_in "$workdir/env" "$1" <"$workdir/env"
}

# check_env fails if the operator has an env with a wrong line.
check_env() { [[ ! -e $workdir/env ]] || env_list RAFTACTOR_JOIN >/dev/null; }

# read_env sets env_founders and env_join to the lists in env.
read_env() {
	env_founders=$(env_list RAFTACTOR_FOUNDERS)
	env_join=$(env_list RAFTACTOR_JOIN)
	[[ $env_join ]] || fail "$workdir/env has no RAFTACTOR_JOIN with the hosts"
}

# set_env NAME LIST sets a variable to the addresses of a list. An empty list deletes the variable.
set_env() {
	local file=$workdir/env line=''
	[[ -z $2 ]] || line=$1=$(addresses "$2")
	announce "set ${line:-no $1} in $file"
	# shellcheck disable=SC2094 # the argument only names the input
	split_env "$file" "$1" <"$file"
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
