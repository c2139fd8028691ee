# Runs on a host, and talks to connection.go through its input and output. Its argument is "root" or "user".
#
# It is sent as one line in single quotes, and the user's login shell may be any. So each command ends with a semicolon,
# and there are no single quotes, backslashes or exclamation marks.

sudo=;
if [ "$1" = root ] && [ "$(id -u)" -ne 0 ]; then
  sudo="sudo -n";
  $sudo true || { echo "faults need root: log in as root, or allow sudo without a password and without a terminal (in sudoers, set NOPASSWD and turn off requiretty)" >&2; exit 1; };
fi;

dir=;
remove_dir() { rm -rf -- "$dir"; };
trap remove_dir EXIT;
trap "exit 1" HUP INT TERM PIPE;
for parent in "${TMPDIR:-/tmp}" /var/tmp "$HOME"; do
  dir=$(mktemp -d "$parent/stalemate.XXXXXX") && touch "$dir/helper" && chmod 700 "$dir/helper" && [ -x "$dir/helper" ] && break;
  remove_dir;
  dir=;
done;
[ -n "$dir" ] || { echo "no program may run from /tmp, /var/tmp or the home folder" >&2; exit 1; };

echo;
echo "stalemate-host $(uname -s) $(uname -m) $$ ${SSH_CONNECTION##* }";
while read -r size name && [ "$size" -gt 0 ]; do
  head -c "$size" | gzip -d >"$dir/$name" || exit;
  echo stalemate-copied;
done;
[ -n "$name" ] && (cd "$dir" && exec $sudo $name);
