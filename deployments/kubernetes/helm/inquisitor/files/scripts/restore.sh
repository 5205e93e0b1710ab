# Restores a backup into a folder on the first member's volume. await-restore.sh moves it into place.
cd "$DATA_DIR"
if [ -d .restored ]; then
  echo "The backup is already restored."
  exit 0
fi
if [ -n "$(ls -A -I lost+found -I .restoring)" ]; then
  echo "The first member's volume holds data, so nothing was restored. Delete the StatefulSet and the members' data claims first." >&2
  exit 1
fi
# The newest backup may have "-incomplete" in its name.
backups=("$BACKUP_DIR/$SERVICE"-????????T??????Z*.tar)
file=${backups[-1]}
if [ -n "${FILE:-}" ]; then file="$BACKUP_DIR/$FILE"; fi
if [ ! -f "$file" ]; then
  echo "There is no backup $file. Set restore.file to one of these:" >&2
  ls "$BACKUP_DIR" >&2
  exit 1
fi
echo "Restoring $file."
rm -rf .restoring
inquisitor backup restore "$file" --data-dir "$DATA_DIR/.restoring" ${PURPOSE:+"--$PURPOSE"}
mv .restoring .restored
sync .
