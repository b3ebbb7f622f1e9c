# shellcheck shell=bash disable=SC2034,SC2154
# The defaults of all scripts in this directory. To change some, put those lines into a file
# settings.sh beside your certs and rclone.conf. They must match your manifests.

# The name of the StatefulSet, of its container and headless service, and its label "app". The
# names of the secrets and Jobs begin with it, too.
name=kv
# The namespace. Empty means the one of kubectl's context.
namespace=''
# The port of the members.
port=7001
# The directory with kubernetes.yaml, backup.yaml and jobs. A relative path begins at the workdir.
manifests=$here/../../examples/kv
# The store in each pod.
data_dir=/data/kv
# The place to which rclone uploads the backups.
remote=offsite:kv
# The seconds for which a Job may wait after a warning, as when a node is being added, or
# for the end of a sidecar.
start_timeout=120
