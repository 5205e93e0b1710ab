#!/usr/bin/env bash
# Runs a command in namespaces in which programs for arm64 start by themselves, through qemu. The host needs that, because it
# starts its own binary to compile a plugin. The machine stays as it is. Needs Linux 6.7 or later.
set -euo pipefail
if [[ ${1:-} != --inside ]]; then
    exec unshare --user --map-root-user --mount "$0" --inside "$@"
fi
shift

folder=$(mktemp --directory)
trap 'umount "$folder/formats"; rm -r "$folder"' EXIT
# The host gives its child processes no environment, so the folder of the C library has to be an argument.
printf '#!/bin/sh\nexec %s -L /usr/aarch64-linux-gnu "$@"\n' "$(command -v qemu-aarch64)" >"$folder/qemu"
chmod +x "$folder/qemu"
mkdir "$folder/formats"
mount -t binfmt_misc none "$folder/formats"
# The bytes 18 and 19 of an ELF file name its architecture.
echo ":arm64:M:18:\\xb7\\x00::$folder/qemu:" >"$folder/formats/register"
"$@"
