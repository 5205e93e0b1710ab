#!/usr/bin/env bash
# Builds the images and runs test_cluster.py so that the machine stays as it is. The arguments go to pytest. Needs root.
# Processes, links and mounts end with their namespaces. Control groups have no such end, so this script removes them.
set -euo pipefail
cd "$(dirname "$0")"

# Runs a command with empty folders in place of those that the container tools write to. A folder that holds the
# repository or the target folder has to stay.
hidden='
    target=$(cd ../.. && realpath "${CARGO_TARGET_DIR:-target}")
    for folder in $0; do
        [[ $PWD == "$folder"/* || $target == "$folder"/* ]] || mount -t tmpfs tmpfs "$folder" || exit
    done
    "$@"; exit $?'

unshare --mount bash -c "$hidden" "/var/cache /var/lib" ./image.sh

export NODE_CGROUP=/inquisitor-test-$$
mapfile -t hierarchies < <(findmnt --list --noheadings --types cgroup,cgroup2 --output TARGET)
remove_cgroups() {
    for hierarchy in "${hierarchies[@]}"; do
        [[ ! -d $hierarchy$NODE_CGROUP ]] || find "$hierarchy$NODE_CGROUP" -depth -type d -exec rmdir {} +
    done
}
trap remove_cgroups EXIT
for hierarchy in "${hierarchies[@]}"; do
    mkdir -p "$hierarchy$NODE_CGROUP"
done

# The first process of a namespace must collect orphans, and the shell does.
unshare --net --mount --pid --fork --kill-child --mount-proc bash -c "ip link set lo up; $hidden" "/run /var/lib /var/log" \
    python -m pytest test_cluster.py --exitfirst "$@"
