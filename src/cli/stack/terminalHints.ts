// Hints are written for the window. Every result and error passes through this module before a command prints
// it. A sentence that names a part of the window is replaced with the equivalent option, or is left out.
import { hints, type ErrorCode } from '../../shared/errors.ts'

/** Replacements for the default hints of these error codes. */
const DEFAULT_HINTS: ReadonlyArray<readonly [ErrorCode, string]> = [
  ['engine.notFound', 'Check the name, and that this is the right cluster.'],
  ['link.lost', 'Check the connection, then run the command again.'],
  ['connection.readOnly', 'To allow changes, turn off read-only mode for this cluster in Swarmdeck.'],
  ['nodeLink.none', 'Only SSH reaches the other nodes, so connect with -H ssh://USER@MANAGER.'],
  ['swarm.locked', 'Run docker swarm unlock on the manager.'],
]

/** Parts of the window that have an equivalent on the command line. */
const EQUIVALENTS: ReadonlyArray<readonly [name: string, sentence: string]> = [
  ['the base image’s registry in', 'Run docker login for the base image’s registry on this computer.'],
  ['Settings ▸ Registries', 'To use registry credentials, run docker login and pass --with-registry-auth.'],
  ['“Remove services not in the file”', 'To remove them, pass --prune.'],
  ['“Rebuild with fresh base images”', 'To build them again, pass --rebuild.'],
  ['“Email for Let’s Encrypt”', 'To set it up, pass --email with an address for Let’s Encrypt.'],
  [
    'under “Address”',
    'To move the domain, pass --domain SERVICE=NAME. To remove it, pass --domain SERVICE=none.',
  ],
  ['“Build node”', 'To choose another node, pass --build-on NODE or --build-on auto.'],
  ['Free up space on the Images page', 'To free up space, run docker builder prune --all on that node.'],
  ['“Update databases and brokers”', 'To update it, pass --pull always.'],
  ['“Keep running images”', 'To keep the running images, pass --resolve-image changed.'],
  [
    '“Convert to a stack…”',
    'If this stack replaces the project, first run docker compose down, without --volumes.',
  ],
  ['To continue anyway, confirm', 'To deploy anyway, pass --yes.'],
  ['enter the variables again', 'Set the variables, and deploy those files with swarmdeck deploy.'],
  ['“Log in with”', 'The command line cannot prompt for a password, so load a key with ssh-add.'],
  [
    'fingerprint in the connection settings',
    'If the change is expected, pass the new fingerprint with --host-key. For a saved cluster, enter it in Swarmdeck.',
  ],
]

/** The ways in which the style guide names a part of the window, and promises that only a running app keeps. */
const WINDOW_PATTERNS = [
  /▸/,
  /\b(?:[Cc]hoose|[Cc]lick|[Ss]elect|[Uu]se|[Rr]un) “[A-Z]/,
  /(?:\b[A-Z]\w+|’s) (?:page|tab)\b/,
  /\bthe (?:(?:stack )?editor|connection settings|highlighted)\b/,
  /\bSwarmdeck will (?:reconnect|retry|show)\b/,
]

const replacements = new Map<string, string>(DEFAULT_HINTS.map(([code, hint]) => [hints[code], hint]))

export function toTerminalHint(hint: string): string {
  const sentences = hint.split(/(?<=\.) (?=[A-Z])/).flatMap((sentence) => {
    const [, equivalent] = EQUIVALENTS.find(([name]) => sentence.includes(name)) ?? []
    return equivalent ?? (WINDOW_PATTERNS.some((pattern) => pattern.test(sentence)) ? [] : sentence)
  })
  return replacements.get(hint) ?? [...new Set(sentences)].join(' ')
}

/** Returns a copy of the data in which all advice, at any depth, is suitable for a terminal. */
export function withTerminalHints<T>(data: T): T {
  const visit = (value: unknown, isRisk: boolean): void => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
    for (const [key, child] of Object.entries(value)) {
      const isAdvice = key === 'hint' || key === 'remedy' || (isRisk && key === 'detail')
      if (isAdvice && typeof child === 'string') Reflect.set(value, key, toTerminalHint(child))
      else visit(child, isRisk || key.endsWith('Risks'))
    }
  }
  const copy = structuredClone(data)
  visit(copy, false)
  return copy
}
