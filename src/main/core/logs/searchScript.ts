// The script that selects log lines on a node. It may print lines that do not match, but never omits or alters one
// that does.
import type { LogSearchQuery } from '#shared/contract/logs.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'

export type SearchCriteria = Pick<LogSearchQuery, 'holds' | 'matchCase'> & { readonly since: string | null }

/** The script keeps a container's stderr in memory until its stdout is done, so that the two cannot mix. */
export const MAX_STDERR_BYTES = 16 * 1024 ** 2
/** Replaces NUL, which ends a line for some programs. UTF-8 has no such byte. */
export const NUL_SUBSTITUTE = 0xff
export const FAILURE_MARKER = '!failed'

const MAX_PATTERN_CHARS = 32
const CONTROL_SEQUENCES = '(\u001B\\[[ -?]*[@-~])*'
/** Lines that grep cannot judge: Docker repeats the timestamp within a long line, and the others move the cursor. */
const UNDECIDED = [
  '.[0-9]{4}-..-..T..:..:..\\.[0-9]{9}Z ',
  '\r.|\b|\u001B([^[]|\\[[0-9]*G)',
  `${FAILURE_MARKER}$`,
]

export const escapePattern = (text: string): string => text.replaceAll(/[$()*+.?[\\^{|]/g, '\\$&')

/** grep compares bytes, because a node may have no UTF-8 locale. Each character's other cases are therefore listed. */
function toPatterns({ holds, matchCase }: SearchCriteria): string[] {
  const alphabet = matchCase
    ? ''
    : Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code)).join('')
  return holds.map((term) =>
    Array.from(term)
      .slice(0, MAX_PATTERN_CHARS)
      .map(
        (each) =>
          `(${(alphabet.match(new RegExp(escapePattern(each), 'gi')) ?? [each]).map(escapePattern).join('|')})`,
      )
      .join(CONTROL_SEQUENCES),
  )
}

/** Prints a heading such as `#0 stdout` before each container's stream, and then lines as `docker logs` does. */
export function buildSearchScript(containers: readonly string[], criteria: SearchCriteria): string {
  const patterns = criteria.holds.length === 0 ? ['^'] : [...toPatterns(criteria), ...UNDECIDED]
  const since = criteria.since === null ? '' : `--since ${criteria.since} `
  return `select_lines() {
  tr '\\000\\377' '\\377\\376' | grep -aE ${patterns.map((each) => `-e ${shellQuote(each)}`).join(' ')}
  [ $? -le 1 ] || echo '${FAILURE_MARKER}'
}
read_log() {
  docker logs --timestamps ${since}"$1" && return
  # A removed container has no log.
  found=$(docker ps -aqf "id=$1") && [ -z "$found" ] || printf '\\n%s\\n' '${FAILURE_MARKER}'
}
search() {
  echo "#$1 stdout"
  { errors=$({ read_log "$2" 2>&3 | select_lines >&4; } 3>&1 | select_lines | head -c ${MAX_STDERR_BYTES}); } 4>&1
  printf '#%s stderr\\n%s\\n' "$1" "$errors"
}
${containers.map((id, index) => `search ${index} ${shellQuote(id)}`).join('\n')}`
}
