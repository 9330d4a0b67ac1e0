// How the link to a node reads: its state as status and word, its way and what may be done there as sentences. Pure.
import { assertNever, type ErrorCode } from '../../../shared/errors.ts'
import type { NodeLink, NodeLinkState, NodeWay } from '../../../shared/model/nodeLink.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import type { StatusAndWord } from '../../ui/status.ts'

/** As in the table's column; a node that no way leads to is not broken, it has none. */
export function linkStatus(state: NodeLinkState): StatusAndWord {
  switch (state.state) {
    case 'untested':
      return { status: 'idle', word: 'Untested' }
    case 'testing':
      return { status: 'busy', word: 'Testing' }
    case 'asking':
      return { status: 'warn', word: 'Asking' }
    case 'ready':
      return { status: 'ok', word: 'Ready' }
    case 'failed':
      return failedStatus(state.error.code)
    default:
      return assertNever(state)
  }
}

function failedStatus(code: ErrorCode): StatusAndWord {
  if (code === 'nodeLink.none') return { status: 'idle', word: 'None' }
  // Nothing is broken: the machine waits for the user.
  if (code === 'ssh.hostKeyUnknown') return { status: 'warn', word: 'New key' }
  if (code === 'ssh.secretNeeded' || code === 'ssh.passphraseNeeded')
    return { status: 'warn', word: 'Asking' }
  return { status: 'bad', word: 'Failed' }
}

/** The order in the table: what needs a hand first. */
export const linkOrder = ['Failed', 'New key', 'Asking', 'Testing', 'None', 'Untested', 'Ready'] as const

const ways: Readonly<Record<NodeWay, string>> = {
  connection: 'The connection itself leads to this node',
  direct: 'Straight to its address, with the login of this connection',
  throughManager: 'Through the connected manager as a jump host, with the same login',
  own: 'A way given for this node',
}
export const wayWords = (way: NodeWay): string => ways[way]

const rights: Readonly<Record<Extract<NodeLinkState, { state: 'ready' }>['root'], string>> = {
  root: 'Yes, the login is root',
  sudo: 'Yes, by sudo',
  none: 'No: neither root nor sudo, or it asks for a password that is not known',
}
/** @param address of the link: some ways carry no commands at all */
export const rootWords = (root: keyof typeof rights, address: string): string =>
  /^(?:tls|demo) /.test(address) ? 'No: commands cannot be run this way' : rights[root]

/** One try of a test that failed, as its error tells it. */
export interface Tried {
  readonly way: string
  readonly address: string
  readonly message: string
}

const shortWays: Readonly<Record<string, string>> = {
  connection: 'By the connection',
  direct: 'Straight',
  throughManager: 'Through the manager',
  own: 'By its own way',
}

/** What was tried, where it was more than one way. */
export function triedWays(link: NodeLink): readonly Tried[] {
  if (link.state.state !== 'failed') return []
  const tried: unknown = link.state.error.details?.['tried']
  const all = (Array.isArray(tried) ? tried : []).flatMap((each: unknown) => {
    if (typeof each !== 'object' || each === null) return []
    const { way, address, message } = Object.fromEntries(Object.entries(each))
    if (typeof way !== 'string' || typeof address !== 'string' || typeof message !== 'string') return []
    return [{ way: shortWays[way] ?? way, address, message }]
  })
  return all.length > 1 ? all : []
}

/** What asks the node's engine about itself in a terminal, by the way of the link. */
export function linkCommand({ address }: Pick<NodeLink, 'address'>): string {
  const [target = '', through = ''] = address.split(' through ')
  if (target.startsWith('tls '))
    return shellLine(['docker', '-H', `tcp://${target.slice(4)}`, '--tlsverify', 'info'])
  if (!target.includes('@')) return 'docker info'
  const jump = through === '' ? [] : ['-J', through.replaceAll(', ', ',')]
  // Only as a URL does a destination take its port along.
  const hasPort = /:\d+$/.test(target) && (target.match(/:/g)?.length === 1 || target.includes(']:'))
  return shellLine(['ssh', ...jump, hasPort ? `ssh://${target}` : target, 'docker', 'info'])
}
