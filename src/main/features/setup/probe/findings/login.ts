// Findings about getting in: the login, the host key, the system behind it, root.
import { AppError, type ErrorCode } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { sudoAsks } from '../../../../core/hosts/sudoPassword.ts'
import { blocking, byHand, fine, patientOf, warning, type Seen } from './finding.ts'

const hostKeyCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.hostKeyUnknown',
  'ssh.hostKeyChanged',
  'ssh.hostKeyRevoked',
])

/** Not even a script could be run there. */
export function loginFailed(error: AppError): Finding {
  switch (error.code) {
    case 'ssh.hostKeyUnknown':
      return blocking(
        'hostKey',
        'The host key is not known yet',
        'Somebody else could answer in its place.',
        [],
        error,
      )
    case 'ssh.hostKeyChanged':
      return blocking(
        'hostKey',
        'The host key is another than before',
        'Somebody else may answer in its place.',
        [],
        error,
      )
    default:
      return hostKeyCodes.has(error.code)
        ? blocking('hostKey', 'The host key is revoked', 'It must not be trusted any more.', [], error)
        : blocking('ssh', plain(error.message), error.hint, [], error)
  }
}

export function loginFindings(seen: Seen): Finding[] {
  const { facts } = seen.reading
  // A machine that is reached without SSH has no host key.
  const key = seen.address.includes('@') ? [fine('hostKey', 'The host key is known')] : []
  return [fine('ssh', `Logged in as ${facts.login}`), ...key]
}

/** uname -m of what Docker Engine is built for. */
const architectures = /^(x86_64|amd64|aarch64|arm64|armv[67]l?|s390x|ppc64le|riscv64|loongarch64|i[3-6]86)$/

export const systemText = ({
  os,
  architecture,
  kernel,
}: Pick<MachineFacts, 'os' | 'architecture' | 'kernel'>): string =>
  `${os.name === '' ? 'Linux' : os.name}, ${architecture}, kernel ${kernel}`

export function systemFinding(seen: Seen): Finding {
  const { facts, system } = seen.reading
  if (system !== 'Linux') {
    return blocking(
      'system',
      `It runs ${system === '' ? 'an unknown system' : system}`,
      'Nodes of a swarm that Swarmdeck sets up run Linux.',
    )
  }
  if (!architectures.test(facts.architecture))
    return blocking(
      'system',
      `Its architecture is ${facts.architecture}`,
      'There is no Docker Engine for it.',
    )
  return fine('system', systemText(facts))
}

export function rootFinding(seen: Seen): Finding {
  const { facts, sudoSays } = seen.reading
  if (facts.root === 'root') return fine('root', 'The login is root')
  const asks = sudoAsks(sudoSays)
  if (facts.root === 'sudo')
    return fine('root', `${facts.login} may use sudo ${asks === null ? 'without a' : 'with its'} password`)
  const isMissing = /not installed/.test(sudoSays)
  const why = isMissing ? 'sudo is not installed' : asks === null ? 'sudo refuses it' : askingWords[asks]
  const text = `${facts.login} cannot become root: ${why}`
  const reason = 'What is not well can be found, but not mended from here, and firewall rules stay unseen.'
  const found = warning('root', text, reason, [
    byHand(patientOf(seen), {
      id: 'root.sudo',
      label: `Let ${facts.login} use sudo${asks === null ? '' : ' without a password'}`,
      commands: [
        `echo '${facts.login} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/swarmdeck`,
        'chmod 440 /etc/sudoers.d/swarmdeck',
      ],
      note: `Run as root on that machine${isMissing ? ', once sudo is installed' : ''}. Take it back: rm /etc/sudoers.d/swarmdeck.`,
    }),
  ])
  if (asks === null) return found
  // By this the page knows that a password would do.
  const error = new AppError('host.rootNeeded', `${text}.`, { hint: reason, details: { sudo: asks } })
  return { ...found, error: error.toData() }
}

const askingWords = {
  missing: 'sudo asks for a password',
  refused: 'sudo did not take the password',
} as const

/** A message as the clause of a finding. */
const plain = (message: string): string => message.replace(/\.$/, '')
