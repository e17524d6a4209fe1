#!/bin/sh
# Prints a rule of rsync for each secret of the project that rsync-filter does not name. deploy.sh runs it in the project's folder.
# A secret is a file that only its owner can read, a file with a password of the nodes, or a private key that git ignores.
set -euf
export LC_ALL=C
files=deploy/systemd
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

# Packages are public, and so are the files that setup writes, whatever mode the umask has given them.
rsync --list-only --8-bit-output --recursive --links --copy-unsafe-links --exclude=/node_modules --exclude=/.rocks \
  --filter="merge $files/rsync-filter" ./ >"$scratch/listing"
{
  sed -n 's/^ *"\(deploy\/.*\)": .*/\1/p' deploy/setup.json
  printf '%s\n' . deploy "$files" "$files/installed-nodes"
} >"$scratch/public"

# A line of the listing has the mode, size, date, time and path. A folder precedes its files.
: >"$scratch/readable"
awk -v readable="$scratch/readable" '
  NR == FNR { is_public[$0] = 1; next }
  {
    path = $0
    sub(/^[^ ]+ +[^ ]+ [^ ]+ [^ ]+ /, "", path)
    if (path in is_public) next
    folder = path
    if (!sub(/\/[^\/]*$/, "", folder)) folder = "."
    is_private[path] = is_private[folder] || $1 ~ /^....-..-/
    if ($1 !~ /^-/) next
    if (is_private[path]) print path; else print path >readable
  }
' "$scratch/public" "$scratch/listing" >"$scratch/secrets"

# Prints each file of the list $1 that matches the further arguments, which are those of grep.
search() {
  list=$1
  shift
  tr '\n' '\0' <"$list" | xargs -0 grep -lsF "$@" -- /dev/null || true
}

# A short password can be an ordinary word.
sed -n 's/^[A-Za-z0-9_]*PASSWORD=\(.\{16,\}\)$/\1/p' "$files/passwords.env" >"$scratch/passwords"
grep -iE '\.(tar|t?gz|t?bz2?|t?xz|t?zst|lz4|zip|7z|rar)$' "$scratch/readable" >"$scratch/archives" || true
if [ -s "$scratch/passwords" ]; then
  search "$scratch/readable" -f "$scratch/passwords" >>"$scratch/secrets"
  # Every system has gzip. Archives of other formats are only reported.
  while IFS= read -r path; do
    if gzip -dc -- "$path" 2>/dev/null | grep -qF -f "$scratch/passwords"; then printf '%s\n' "$path"; fi
  done <"$scratch/archives" >>"$scratch/secrets"
fi
git -c core.quotePath=false check-ignore --stdin <"$scratch/readable" >"$scratch/ignored" 2>/dev/null || true
search "$scratch/ignored" -e 'PRIVATE KEY-----' >>"$scratch/secrets"

# Prints the title $1 and the first paths of the standard input, if there are any.
report() {
  awk -v title="$1" 'NR == 1 { print title } NR <= 20 { print "  " $0 } END { if (NR > 20) print "  and " NR - 20 " more" }' >&2
}

# Without a part of its code, a gateway would serve another API.
if grep -E '\.([cm]?[jt]s|lua)$|^package\.json$' "$scratch/secrets" >"$scratch/code"; then
  report 'Nothing was copied: all users of a host can read the project, but this code is private, or has a secret:' <"$scratch/code"
  echo "Take any secret out, and run chmod a+rX on the files and their folders. Or exclude them in $files/rsync-filter" >&2
  exit 1
fi
report 'Not copied, because only the owner can read them, or they have a secret:' <"$scratch/secrets"
grep -vxF -f "$scratch/secrets" "$scratch/ignored" |
  report "Copied, although git ignores them. Exclude any secret in $files/rsync-filter:"
grep -vxF -f "$scratch/secrets" "$scratch/archives" |
  report "Copied, although archives can hide secrets. Exclude any secret in $files/rsync-filter:"

# H also removes an earlier copy from a host. ? stands for a character that the listing escapes, or that is special in a pattern.
sed -e 's/\\#[0-7]\{3\}/?/g' -e 's/[[*\\]/?/g' -e 's|^|H /|' "$scratch/secrets"
