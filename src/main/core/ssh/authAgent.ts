// The SSH agent of this account: where it listens, and which keys it holds.
import { access } from 'node:fs/promises'
import ssh2, {
  type BaseAgent,
  type IdentityCallback,
  type ParsedKey,
  type SignCallback,
  type SigningRequestOptions,
} from 'ssh2'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { publicKeyOf } from './privateKey.ts'
import { usualAgent } from './sshSettings.ts'

/** An agent that answered, and the usable keys it holds. */
export interface FoundAgent {
  readonly agent: BaseAgent
  readonly keys: readonly ParsedKey[]
}

/** Why there is no agent, as part of a sentence. */
export interface NoAgent {
  readonly agent: null
  readonly reason: string
}

const windowsPipe = '\\\\.\\pipe\\openssh-ssh-agent'

/**
 * Asks the agent for its keys; waits at most 2 s.
 * @param wanted IdentityAgent: its socket, null for none, or `usualAgent` (SSH_AUTH_SOCK; on Windows also the OpenSSH pipe, then Pageant)
 */
export async function findAgent(
  wanted: string | null,
  deps: Pick<LinkDeps, 'env' | 'platform'>,
): Promise<FoundAgent | NoAgent> {
  if (wanted === null) return { agent: null, reason: 'IdentityAgent of the ssh configuration is none' }
  const address = wanted === usualAgent ? await agentAddress(deps) : wanted
  if (address === null) return { agent: null, reason: 'SSH_AUTH_SOCK is not set' }
  const agent = ssh2.createAgent(address)
  return new Promise((resolve) => {
    const give = (reason: string): void => resolve({ agent: null, reason })
    const timer = setTimeout(() => give(`the agent at ${address} does not answer`), 2000)
    agent.getIdentities((error, keys) => {
      clearTimeout(timer)
      if (error) give(`no agent answers at ${address}`)
      else resolve({ agent, keys: (keys ?? []).flatMap(parsed) })
    })
  })
}

/** As ssh2 has agents give them. */
type ListedKey = string | Buffer | ParsedKey | { readonly pubKey: ListedKey }

function parsed(key: ListedKey): ParsedKey[] {
  if (typeof key === 'object' && 'pubKey' in key) return parsed(key.pubKey)
  const read = ssh2.utils.parseKey(key)
  return read instanceof Error ? [] : [read]
}

/** The keys of these files that an agent holds, in the files' order, and the files whose keys it does not hold. */
export async function keysOfFiles(
  files: readonly string[],
  found: FoundAgent | NoAgent,
): Promise<{ readonly held: readonly ParsedKey[]; readonly others: readonly string[] }> {
  if (found.agent === null) return { held: [], others: files }
  const held = new Map<string, ParsedKey>()
  for (const file of files) {
    const wanted = await publicKeyOf(file)
    const key = found.keys.find((each) => wanted?.equals(each.getPublicSSH()) === true)
    if (key !== undefined) held.set(file, key)
  }
  return { held: [...new Set(held.values())], others: files.filter((each) => !held.has(each)) }
}

/** An agent that shows only one of its keys, and remembers whether it was asked to sign with it: only accepted keys are. */
export class AgentKey extends ssh2.BaseAgent<ParsedKey> {
  readonly #agent: BaseAgent
  readonly #key: ParsedKey
  hasSigned = false

  constructor(agent: BaseAgent, key: ParsedKey) {
    super()
    this.#agent = agent
    this.#key = key
  }

  getIdentities(give: IdentityCallback<ParsedKey>): void {
    give(null, [this.#key])
  }

  sign(key: ParsedKey, data: Buffer, options: SigningRequestOptions | SignCallback, done?: SignCallback) {
    const finish = typeof options === 'function' ? options : done
    this.#agent.sign(key, data, typeof options === 'function' ? {} : options, (error, signature) => {
      this.hasSigned = !error
      finish?.(error, signature)
    })
  }
}

async function agentAddress(deps: Pick<LinkDeps, 'env' | 'platform'>): Promise<string | null> {
  const named = deps.env['SSH_AUTH_SOCK']
  if (named) return named
  if (deps.platform !== 'win32') return null
  return access(windowsPipe).then(
    () => windowsPipe,
    () => 'pageant',
  )
}
