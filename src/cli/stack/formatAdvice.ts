// Formats a hint and its fixes for a terminal.
import { action, commandLine } from '#shared/actions/index.ts'
import { assertNever, hints, type AppErrorData, type ErrorCode } from '#shared/errors.ts'
import type { Fix, FixOption } from '#shared/fix.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'

/** The default hints of these codes describe the window. */
const DEFAULT_HINTS: Partial<Record<ErrorCode, string>> = {
  'input.invalid': '',
  'compose.invalid': '',
  'engine.notFound': 'Check the name, and that this is the right cluster.',
  'link.lost': 'Check the connection, then run the command again.',
  'connection.readOnly': 'To allow changes, turn off read-only mode for this cluster in Swarmdeck.',
  'nodeLink.none': 'Only SSH reaches the other nodes, so connect with -H ssh://USER@MANAGER.',
  'ssh.agentMissing': 'Start an SSH agent, and load a key with ssh-add.',
  'ssh.passphraseNeeded': 'Commands never prompt, so load the key with ssh-add.',
  'ssh.secretNeeded': 'Commands never prompt, so connect with -H ssh://USER@MANAGER and an SSH key.',
  'swarm.locked': 'Run docker swarm unlock on the manager.',
}

const OPTIONS: Record<FixOption, string> = {
  addressPassword: 'Set it in the variable SWARMDECK_SITE_PASSWORD.',
  adopt: 'To replace them, pass --adopt, and check the plan with --dry-run first. For another name, pass -p.',
  buildCredentials: 'Run docker login for the base image’s registry on this computer.',
  buildNode: 'To choose another node, pass --build-on NODE or --build-on auto.',
  domain: 'To move the domain, pass --domain SERVICE=NAME. To remove it, pass --domain SERVICE=none.',
  email: 'To set it up, pass --email ADDRESS.',
  hostKey: 'Pass it with --host-key. For a saved cluster, enter it in Swarmdeck.',
  keepEnv: 'To keep the deployed variables instead, pass --keep-env.',
  keepImages: 'To keep the running images, pass --resolve-image changed.',
  prune: 'To remove them, pass --prune.',
  pull: 'To update it, pass --pull always.',
  rebuild: 'To build them again, pass --rebuild.',
  registryCredentials: 'To use registry credentials, run docker login and pass --with-registry-auth.',
  variable: 'To set a variable, pass -e NAME=VALUE, or -e NAME for the shell’s value.',
}

function formatFix(fix: Fix): string[] {
  switch (fix.kind) {
    case 'override':
      // `--yes` sends no other override.
      return ['acceptDataLoss', 'acceptOutage'].includes(fix.field) ? ['To continue anyway, pass --yes.'] : []
    case 'option':
      return [OPTIONS[fix.option]]
    case 'choice':
      return [
        `--choose ${shellQuote(`${fix.id}=${fix.way}${fix.text ? `:${fix.text}` : ''}`)}  # ${fix.label}`,
      ]
    case 'action': {
      const { data } = action.safeParse(fix.action)
      return data ? commandLine(data) : []
    }
    case 'shell':
      return [`${fix.node === null ? 'Run' : `On ${fix.node}, run`}: ${fix.command}`]
    default:
      return assertNever(fix)
  }
}

/** Returns the hint, and one line for each fix. */
export const formatAdvice = (hint: string | null, fixes: readonly Fix[] = []): string =>
  [hint, ...fixes.flatMap(formatFix)].filter(Boolean).join('\n')

export function formatErrorAdvice({ code, hint, fixes }: AppErrorData): string {
  return formatAdvice(hint === hints[code] ? (DEFAULT_HINTS[code] ?? hint) : hint, fixes)
}
