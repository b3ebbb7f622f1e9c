# shellcheck shell=bash disable=SC2154 # steps.sh reads the settings
# Reads, checks and applies the manifest. It may contain other objects and containers, so these
# steps find the StatefulSet and its container by their name.

# check_namespaces fails if a manifest names a different namespace for an object that the scripts
# use. kubectl would create the object there, and send all other commands to the scripts' namespace.
# The scripts do not follow the manifest, because a rehearsal would then change the real group.
check_namespaces() {
	local file found object place own
	local used="StatefulSet/$name CronJob/$name-backup Job/$name-rescue Job/$name-offload"
	for file in "$manifest" "$manifests/backup.yaml" "$manifests/jobs"; do
		grep -qrs namespace "$file" || continue
		own=$(own_namespace)
		found=$(kubectl patch --local -f "$file" --type=merge -p '{}' \
			-o 'jsonpath={.kind}/{.metadata.name} {.metadata.namespace}{"\n"}')
		while read -r object place; do
			if contains "$used" "$object" && [[ $place && $place != "$own" ]]; then
				fail "$file puts $object into the namespace '$place', but the scripts use '$own':" \
					'remove the namespace there, or make the setting namespace agree with it'
			fi
		done <<<"$found"
	done
}

# read_manifest sets statefulset and other_objects, each of which has one line of JSON for an
# object. It also sets the program's image, and the StatefulSet's strategy. It fails unless the
# manifest describes the StatefulSet of the settings.
read_manifest() {
	local objects
	objects=$(query create -f "$manifest" --dry-run=client \
		-o 'jsonpath={.kind}/{.metadata.name} {@}{"\n"}')
	statefulset=$(sed -n "s/^StatefulSet\/$name //p" <<<"$objects")
	other_objects=$(sed -e "/^StatefulSet\/$name /d" -e 's/^[^ ]* //' <<<"$objects")
	[[ $(wanted .spec.serviceName 2>/dev/null) == "$name" ]] ||
		fail "$manifest has no StatefulSet $name with that serviceName: set name or manifests"
	image=$(wanted ".spec.template.spec.containers[?(@.name==\"$name\")].image")
	[[ $image ]] || fail "the StatefulSet in $manifest has no container $name: rename the program's"
	strategy=$(wanted .spec.updateStrategy)
	[[ $strategy ]] || strategy='{"type":"RollingUpdate"}'
	[[ $strategy != *'"partition":'[1-9]* ]] || fail 'the scripts update all pods:' \
		"remove the partition from updateStrategy in $manifest"
}

# wanted PATH prints a field of the manifest's StatefulSet.
wanted() { query create -f - --dry-run=client -o "jsonpath={$1}" <<<"$statefulset"; }

# check_replicas fails if applying the manifest would change the number of pods. That would stop
# voters without removing them, or start the pods in the middle of a restore.
check_replicas() {
	local replicas running
	replicas=$(wanted .spec.replicas)
	running=$(query get statefulset "$name" --ignore-not-found -o 'jsonpath={.spec.replicas}')
	if [[ $running == 0 ]]; then
		fail "$name is stopped: first finish the restore or the recovery, and start it"
	elif [[ $running && $running != "$replicas" ]]; then
		fail "$manifest has $replicas replicas, but the StatefulSet $name has $running"
	fi
}

# check_deployment fails unless the manifest can be applied to the running StatefulSet.
check_deployment() {
	read_manifest
	check_replicas
	set_strategy --dry-run=server
	apply_on_delete --dry-run=server
}

# apply_without_rollout applies the manifest, so that only a deleted pod gets the new template.
apply_without_rollout() {
	local generation
	apply_on_delete
	# Otherwise a plain "kubectl apply" would take OnDelete for a removed field, and reset it.
	kube apply set-last-applied -f - <<<"$statefulset"
	generation=$(field "statefulset/$name" .metadata.generation)
	kube wait "statefulset/$name" "--for=jsonpath={.status.observedGeneration}=$generation"
}

# apply_on_delete FLAG... applies the manifest with the strategy OnDelete. An earlier patch would
# not last: "kubectl apply" resets a field that the manifest has, or had at the last time.
apply_on_delete() {
	local changed on_delete='{"type":"OnDelete","rollingUpdate":null}'
	changed=$(kubectl patch --local -f - -o json --type=json -p "$(strategy_patch "$on_delete")" \
		<<<"$statefulset")
	kube apply -f - ${1+"$@"} <<<"$other_objects$changed"
}

# set_strategy FLAG... gives the StatefulSet the manifest's strategy.
set_strategy() {
	kube patch statefulset "$name" --type=json -p "$(strategy_patch "$strategy")" ${1+"$@"}
}

strategy_patch() { printf '[{"op":"add","path":"/spec/updateStrategy","value":%s}]\n' "$1"; }
