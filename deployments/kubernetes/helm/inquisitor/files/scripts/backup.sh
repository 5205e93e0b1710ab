# Writes a verified backup to BACKUP_DIR, and then deletes all but the newest KEEP backups of this release.
cd "$BACKUP_DIR"
# A Job that was killed leaves its download behind.
find . -maxdepth 1 -name ".$SERVICE-partial.*" -mtime +0 -exec rm -rf {} +
partial=$(mktemp -d ".$SERVICE-partial.XXXXXX")
trap 'rm -rf "$partial"' EXIT
file="$SERVICE-$(date -u +%Y%m%dT%H%M%SZ).tar"
inquisitor backup create "$partial/$file"
mv "$partial/$file" .
sync .
echo "Wrote $file."
printf '%s\n' "$SERVICE"-????????T??????Z.tar | head -n "-$KEEP" | xargs -r rm -v --
