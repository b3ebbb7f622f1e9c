# shellcheck shell=bash disable=SC2154 # steps.sh reads the settings
# Runs Jobs. The image has no shell, so only a Job can reach the volume of a stopped pod.

# run_job TASK ARGUMENT... runs a Job of the directory jobs, or the Job of the backups' CronJob, and
# prints its log. It fails if the Job fails or cannot start, and it always deletes the Job: one that
# stayed could start days later, and replace a member's data. The Jobs of a restore or a recovery
# have one name, so that no two of them run at the same time.
run_job() { (supervise_job ${1+"$@"}); } # in a subshell, whose end deletes the Job

supervise_job() {
	job=$name-rescue pod=''
	case ${1:-}:$# in
	backup:1)
		job=$name-backup-first
		text=$(query create job "$job" --from="cronjob/$name-backup" --dry-run=client -o yaml)
		;;
	offload:2) job=$name-offload text=$(fill_in "$1" '' "$2") ;;
	verify:2) text=$(fill_in "$1" '' "$2") ;;
	*:[01])
		echo "usage: $0 backup | offload BACKUP | verify BACKUP | restore POD BACKUP |" \
			"set-aside POD | check POD | recover POD" >&2
		exit 2
		;;
	*) pod=$2 text=$(fill_in "$1" "$2" "${3:-}") ;;
	esac
	[[ $text == *"name: $job"* ]] || fail "the Job $1 in $manifests/jobs must have the name $job"

	delete_job # of a run that was killed
	check_volumes
	trap delete_job EXIT
	trap 'exit 130' HUP INT TERM # with a trap, bash waits until "kubectl create" has ended
	announce "start the Job $job: $*"
	uid=$(query create -f - -o 'jsonpath={.metadata.uid}' <<<"$text")
	await_job
	kube logs "job/$job" --all-containers --ignore-errors || true
	if [[ $outcome != *Complete* ]]; then
		# The log shows neither a lack of memory nor a deadline.
		reasons=$(of_pod '{..status.reason} {..state.terminated.reason}')
		fail "the Job has failed: $(without "$reasons" Completed)"
	fi
}

# fill_in TASK POD BACKUP prints the manifest of a Job.
fill_in() {
	local file=$manifests/jobs/$1.yaml backup=${3%/} text
	[[ -f $file ]] || fail "$file is missing"
	text=$(cat "$file")
	if [[ $text == *BACKUP* && (-z $backup || $backup == *[\"\\*?\[\{]*) ]]; then
		fail "invalid backup '$3': want a name such as 2026-12-31T030000Z"
	fi
	text=${text//POD/"$2"}
	text=${text//BACKUP/"$backup"}
	printf '%s\n' "$text"
}

# check_volumes fails if a secret or a claim is missing, for which the Job would wait forever.
check_volumes() {
	local volume volumes
	volumes=$(sed -nE -e 's|.*secretName: ([a-z0-9.-]+).*|secret/\1|p' \
		-e 's|.*claimName: ([a-z0-9.-]+).*|pvc/\1|p' <<<"$text")
	for volume in ${pod:+"pvc/data-$pod"} $volumes; do
		query get "$volume" >/dev/null || fail "the Job cannot start without $volume"
	done
}

delete_job() {
	kube delete job "$job" --ignore-not-found --cascade=foreground --timeout=5m ||
		fail "the Job may still run, or start later: run kubectl delete job $job"
}

# of_pod TEMPLATE prints fields of the Job's pod.
of_pod() { query get pod -l "batch.kubernetes.io/controller-uid=$uid" -o "jsonpath=$1"; }

# warnings prints the latest warnings about the Job's pod, or about the Job if it has no pod. A
# missing image causes three, of which only one names the image.
warnings() {
	local subject
	subject=$(of_pod '{.items[*].metadata.uid}') || return
	query get event --field-selector "type=Warning,involvedObject.uid=${subject:-$uid}" \
		--sort-by=.lastTimestamp -o 'jsonpath={range .items[*]}{.reason}: {.message}{"\n"}{end}' |
		tail -n 3
}

# check_sidecars fails if a running pod has long outlasted the Job's own containers. The Job would
# never end. It uses the variables of await_job.
check_sidecars() {
	local ended sidecars
	ended=$(of_pod '{..containerStatuses[?(@.state.terminated)].name}')
	[[ -z $(without "$own" "$ended") ]] || return 0
	ended_at=${ended_at:-$SECONDS}
	((SECONDS - ended_at > start_timeout)) || return 0
	sidecars=$(of_pod '{..containerStatuses[?(@.state.running)].name}')
	[[ -z $sidecars ]] || fail "the injected container $sidecars keeps the Job from ending:" \
		'inject it as a native sidecar, or turn the injection off in backup.yaml and in all jobs'
}

# await_job sets outcome. "kubectl wait" waits for only one of the two, and shows no warnings.
await_job() {
	local own running warning shown='' last_ran=$SECONDS ended_at=''
	own=$(field "job/$job" '.spec.template.spec.containers[*].name')
	while true; do
		outcome=$(field "job/$job" '.status.conditions[*].type')
		[[ $outcome != *Complete* && $outcome != *Failed* ]] || return 0
		running=$(of_pod '{..state.running}')
		if [[ $running ]]; then
			last_ran=$SECONDS
			check_sidecars
		elif ((SECONDS - last_ran > 2)); then
			warning=$(warnings)
			if [[ $warning ]] && ((SECONDS - last_ran > start_timeout)); then
				fail "the Job has not started within start_timeout=$start_timeout s: $warning"
			fi
			[[ $warning == "$shown" ]] || echo "the Job waits: $warning" >&2
			shown=$warning
		fi
		sleep 1
	done
}
