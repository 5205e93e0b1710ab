#!/usr/bin/env bash
# Exports the commit that the upgrade test starts from into the folder $1, and builds its image with the tag `old`.
# INQUISITOR_TEST_OLD_BINARY names a binary of that commit. Without it, this script builds one, which takes at least a quarter
# of an hour on two cores. INQUISITOR_TEST_OLD_PLUGINS names a folder that replaces the commit's own built plugins.
set -euo pipefail
cd "$(dirname "$0")"
commit=0b2be3d
source=$1

mkdir -p "$source"
git -C ../.. archive "$commit" | tar -x -C "$source"
old_cargo() { (cd "$source" && CARGO_TARGET_DIR=$source/target cargo "$@"); }
[[ -n ${INQUISITOR_TEST_OLD_BINARY:-} ]] || old_cargo build --locked --package inquisitor

INQUISITOR_TEST_BINARY=${INQUISITOR_TEST_OLD_BINARY:-$source/target/debug/inquisitor} \
    INQUISITOR_TEST_PLUGINS=${INQUISITOR_TEST_OLD_PLUGINS:-$source/plugins/built} \
    ./image.sh old "$source/deployments/docker/Dockerfile"
