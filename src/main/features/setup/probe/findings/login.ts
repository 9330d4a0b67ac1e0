// Checks a server's SSH login, host key, operating system and root access.
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { classifySudoError, findSudoReason, REQUIRETTY_HINT, requiresTty } from '#core/ssh/sudoOutput.ts'
import { blocking, manualRemedy, passed, toRemedyTarget, warning, type Inspection } from './finding.ts'

const hostKeyCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.hostKeyUnknown',
  'ssh.hostKeyChanged',
  'ssh.hostKeyRevoked',
])

export function loginFailureFinding(error: AppError): MachineFinding {
  switch (error.code) {
    case 'ssh.hostKeyUnknown':
      return blocking(
        'hostKey',
        'The host key is not known yet',
        'Verify the key to make sure that you are connecting to the right server.',
        [],
        error,
      )
    case 'ssh.hostKeyChanged':
      return blocking(
        'hostKey',
        'The host key has changed',
        'Someone may be impersonating this server.',
        [],
        error,
      )
    default:
      return hostKeyCodes.has(error.code)
        ? blocking('hostKey', 'The host key is revoked', 'This key must no longer be trusted.', [], error)
        : blocking('ssh', stripPeriod(error.message), error.hint, [], error)
  }
}

export function loginFindings(inspection: Inspection): MachineFinding[] {
  const { facts } = inspection.reading
  // Only SSH connections have a host key.
  const key = inspection.address.includes('@') ? [passed('hostKey', 'The host key is known')] : []
  const forwarding = warning(
    'forwarding',
    'The server does not allow SSH forwarding',
    'Built images can reach or leave it only through a registry. Set “AllowTcpForwarding yes” in its sshd_config, and reload sshd.',
  )
  return [
    passed('ssh', `Logged in as ${facts.login}`),
    ...key,
    ...(inspection.refusesForwarding ? [forwarding] : []),
  ]
}

/** The `uname -m` values that Docker Engine supports. */
const architectures = /^(x86_64|amd64|aarch64|arm64|armv[67]l?|s390x|ppc64le|riscv64|loongarch64|i[3-6]86)$/

export const formatSystem = ({
  os,
  architecture,
  kernel,
}: Pick<MachineFacts, 'os' | 'architecture' | 'kernel'>): string =>
  `${os.name === '' ? 'Linux' : os.name}, ${architecture}, kernel ${kernel}`

export function systemFinding(inspection: Inspection): MachineFinding {
  const { facts, system } = inspection.reading
  if (system !== 'Linux') {
    return blocking(
      'system',
      `The server runs ${system === '' ? 'an unknown system' : system}`,
      'Swarmdeck can set up only Linux servers.',
    )
  }
  if (!architectures.test(facts.architecture))
    return blocking(
      'system',
      `The architecture is ${facts.architecture}`,
      'Docker Engine is not available for this architecture.',
    )
  return passed('system', formatSystem(facts))
}

export function rootFinding(inspection: Inspection): MachineFinding {
  const { facts, sudoError } = inspection.reading
  if (facts.root === 'root') return passed('root', 'The user has root access')
  const passwordState = classifySudoError(sudoError)
  if (facts.root === 'sudo')
    return passed(
      'root',
      `${facts.login} can use sudo ${passwordState === null ? 'without a' : 'with a'} password`,
    )
  if (requiresTty(sudoError))
    return warning('root', `${facts.login} cannot become root: ${findSudoReason(sudoError)}`, REQUIRETTY_HINT)
  const isMissing = /not installed/.test(sudoError)
  const cause = isMissing
    ? 'sudo is not installed'
    : passwordState === null
      ? 'sudo denied access'
      : sudoPasswordMessages[passwordState]
  const text = `${facts.login} cannot become root: ${cause}`
  const reason =
    'You can continue without root access, but Swarmdeck cannot apply fixes or read firewall rules on this server.'
  const found = warning('root', text, reason, [
    manualRemedy(toRemedyTarget(inspection), {
      id: 'root.sudo',
      label: `Let ${facts.login} use sudo${passwordState === null ? '' : ' without a password'}`,
      commands: [
        `echo '${facts.login} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/swarmdeck`,
        'chmod 440 /etc/sudoers.d/swarmdeck',
      ],
      note: `Run this as root on the server${isMissing ? ' after installing sudo' : ''}. To undo it, run: rm /etc/sudoers.d/swarmdeck.`,
    }),
  ])
  if (passwordState === null) return found
  // This error makes the page prompt for the sudo password.
  const error = new AppError('host.rootNeeded', `${text}.`, {
    hint: reason,
    details: { sudo: passwordState },
  })
  return { ...found, error: error.toData() }
}

const sudoPasswordMessages = {
  missing: 'sudo requires a password',
  refused: 'sudo rejected the password',
} as const

const stripPeriod = (message: string): string => message.replace(/\.$/, '')
