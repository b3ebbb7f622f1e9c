# shellcheck shell=bash disable=SC2034
# The defaults of all scripts in this directory. To change some, put those lines into a file
# settings.sh beside your env and certs. The port, the name and the paths must match your units.

# The hosts of the group, as both ssh and the members reach them. With the shipped units, each name
# must be the one that "uname -n" prints on its host.
hosts='db1 db2 db3'
# The port of the members.
port=7001
# The name of the systemd service.
service=app
# On each host: the program, the directory of env and the certificates, and the store.
executable=/opt/app/app
config_dir=/etc/app
data_dir=/var/lib/app/data
# On the host that restores a backup: a directory with space for it.
temp_dir=/var/tmp
