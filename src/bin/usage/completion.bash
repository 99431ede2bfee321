# Completion of pg_leaderctl for bash.  It takes commands and options from the program's help.
# shellcheck shell=bash

# What may stand for that placeholder of the help.  Sets the caller's "choices".
_pg_leaderctl_values()
{
	case $2 in
	NODE)
		choices+=" $("$1" list --json --node-timeout=0.5 2>/dev/null |
			grep -o '"name":"[[:alnum:]_.-]*"' | cut -d '"' -f 4)"
		;;
	FILE) compopt -o default 2>/dev/null ;;
	DIR) compopt -o dirnames 2>/dev/null ;;
	[[:lower:]]*) choices+=" ${2//|/ }" ;;
	esac
}

_pg_leaderctl()
{
	local program=$1 current=$2 previous=$3 IFS=$' \t\n'
	local commands command='' help word value first second choices=''

	commands=$("$program" --help=all 2>/dev/null | sed -n '/^Commands.*:$/,/^$/s/^  \([a-z][a-z-]*\).*/\1/p')
	for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
		[[ -z $command && $'\n'$commands$'\n' == *$'\n'"$word"$'\n'* ]] && command=$word
	done
	help=$("$program" ${command:+"$command"} --help=all 2>/dev/null)

	# To bash, the equals sign of an option is a word.
	[ "$previous" != = ] || previous=${COMP_WORDS[COMP_CWORD - 2]}
	[ "$current" != = ] || current=
	value=$(sed -En 's/^  (-.,|   ) (--[a-z-]+)=([^ ]+).*/\3 \2 \1/p' <<<"$help" |
		awk -v option="$previous" '$2 == option || $3 == option "," { print $1 }')

	if [ -n "$value" ]; then
		_pg_leaderctl_values "$program" "$value"
	elif [[ $current == -* ]]; then
		choices=$(sed -En 's/^  (-.,|   ) (--[a-z-]+=?).*/\2/p' <<<"$help")
	elif [ -z "$command" ]; then
		choices=$commands
		[ "$previous" = help ] || choices+=' help'
	else
		while read -r first second _; do
			if [ "$previous" = "$first" ]; then
				choices=
				_pg_leaderctl_values "$program" "$second"
				break
			fi
			_pg_leaderctl_values "$program" "$first"
		done < <(sed -n 's/^  pg_leaderctl .*\[OPTION\]\.\.\. //p' <<<"$help" | tr -d '[]')
	fi
	mapfile -t COMPREPLY < <(compgen -W "$choices" -- "$current")
	[[ ${COMPREPLY[0]-} != *= ]] || compopt -o nospace 2>/dev/null
	return 0
}

complete -F _pg_leaderctl pg_leaderctl
