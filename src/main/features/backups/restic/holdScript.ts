// Starts `restic backup` ahead of a pause, and reports when the pause can end.
import { contentPath } from './repository.ts'

/** restic then gets an invalid pattern and fails. It must neither keep its lock, nor read without a pause. */
const MAX_HOLD_SECONDS = 600

/**
 * Prints `held` once restic waits, releases it when stdin ends, and prints `read` once it has read the files in stdin.
 *
 * restic reads its exclude file after it has opened and locked the repository, which takes about a second. That file
 * is a pipe here. restic then reports each file that it has read, and the top folder last. The top folder counts too,
 * because restic may escape a name differently.
 * @param folder for temporary files
 */
export const holdScript = (command: string, folder = '/dev/shm'): string => String.raw`set -o pipefail
rm -f ${folder}/hold; mkfifo ${folder}/hold; exec 4<&0
{ exec 3>${folder}/hold; echo held; timeout ${MAX_HOLD_SECONDS} cat <&4 >${folder}/watched || echo '[' >&3; } &
${command} --verbose --no-scan --exclude-file ${folder}/hold | awk '
  !/"message_type":"verbose_status"/ { print; fflush(); next }
  !loaded { loaded = 1; while ((getline name <"${folder}/watched") > 0) { watched[name] = 1; left++ } }
  done { next }
  { item = substr($0, index($0, "\"item\":") + 7); item = substr(item, 1, index(item, ",\"duration\":") - 1) }
  item == "\"${contentPath('volume')}/\"" || (item in watched && --left == 0) { done = 1; print "read"; fflush() }'
code=$?; kill $! 2>/dev/null; exit $code`

/** Returns the stdin of the script. Paths are Latin-1, and relative to `/`. */
export const toWatchList = (paths: readonly string[]): Buffer =>
  Buffer.from([...new Set(paths)].map((path) => `${JSON.stringify(`/${path}`)}\n`).join(''), 'latin1')
