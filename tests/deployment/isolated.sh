#!/usr/bin/env bash
# Builds the images, starts a Kubernetes and runs the tests of cluster/, so that the machine stays as it is. Needs root.
#
#   isolated.sh [--old-release] [ARGUMENTS OF PYTEST]
#   isolated.sh [--old-release] --shell      keeps the node for as long as a shell runs, in which you can start pytest
#
# `--old-release` also builds the commit that test_old_release.py upgrades from.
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

target=$(cd ../.. && realpath "${CARGO_TARGET_DIR:-target}")
export NODE_IMAGES=$target/images
rm -f "$NODE_IMAGES"/*.tar
unshare --mount bash -c "$hidden" "/var/cache /var/lib" ./image.sh
if [[ ${1:-} == --old-release ]]; then
    shift
    export OLD_RELEASE=$target/old-release
    unshare --mount bash -c "$hidden" "/var/cache /var/lib" ./old_release.sh "$OLD_RELEASE"
fi
command=(python -m pytest cluster --exitfirst --capture=no "$@")
[[ -v OLD_RELEASE ]] || command+=(--ignore=cluster/test_old_release.py)
[[ ${1:-} != --shell ]] || command=(bash)

export NODE_CGROUP=/inquisitor-test-$$
mapfile -t hierarchies < <(findmnt --list --noheadings --types cgroup,cgroup2 --output TARGET)
NODE_FOLDER=$(mktemp --directory --tmpdir node.XXXXXX)
export NODE_FOLDER
clean_up() {
    local status=$?
    for hierarchy in "${hierarchies[@]}"; do
        [[ ! -d $hierarchy$NODE_CGROUP ]] || find "$hierarchy$NODE_CGROUP" -depth -type d -exec rmdir {} +
    done
    if ((status)); then
        echo "The logs and disks of the node are in $NODE_FOLDER." >&2
    else
        rm -rf "$NODE_FOLDER"
    fi
}
trap clean_up EXIT
for hierarchy in "${hierarchies[@]}"; do
    mkdir -p "$hierarchy$NODE_CGROUP"
done

# The first process of a namespace must collect orphans, and the shell does.
unshare --net --mount --pid --fork --kill-child --mount-proc bash -c "ip link set lo up; $hidden" "/run /var/lib /var/log" \
    python node.py "${command[@]}"
