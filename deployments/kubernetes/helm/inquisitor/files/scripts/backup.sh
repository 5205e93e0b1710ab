# Writes a verified backup to BACKUP_DIR, and then deletes all but the newest KEEP backups of this release.
cd "$BACKUP_DIR"
# A Job that was killed leaves its download behind.
find . -maxdepth 1 -name ".$SERVICE-partial.*" -mtime +0 -exec rm -rf {} +
partial=$(mktemp -d ".$SERVICE-partial.XXXXXX")
trap 'rm -rf "$partial"' EXIT
file="$SERVICE-$(date -u +%Y%m%dT%H%M%SZ).tar"
status=0
inquisitor backup create "$partial/backup.tar" || status=$?
case $status in
  0) ;;
  # The host has damaged data, and the backup has all the rest.
  5) file="${file%.tar}-incomplete.tar" ;;
  *) exit "$status" ;;
esac
mv "$partial/backup.tar" "$file"
sync .
echo "Wrote $file."
# A backup with a later date shows that a clock was wrong. It is not counted, or it would displace the real newest ones.
shopt -s nullglob
backups=$(printf '%s\n' "$SERVICE"-????????T??????Z{,-incomplete}.tar | sort)
backups=${backups%"$file"*}$file
# The newest complete backup always stays, because it can repair the damage.
complete=$(sed -n '/Z\.tar$/h; ${x;p}' <<<"$backups")
head -n "-$KEEP" <<<"$backups" | while read -r old; do
  if [ "$old" != "$complete" ]; then rm -v -- "$old"; fi
done
exit "$status"
