// Finds the user's SSH agent and lists its keys.
import ssh2, {
  type BaseAgent,
  type IdentityCallback,
  type ParsedKey,
  type SignCallback,
  type SigningRequestOptions,
} from 'ssh2'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { readPublicKey } from './privateKey.ts'
import { DEFAULT_AGENT } from './sshSettings.ts'
import { APPROVAL_TIMEOUT_MS, type AgentWait } from './agentWait.ts'

export interface FoundAgent {
  readonly agent: BaseAgent
  readonly keys: readonly ParsedKey[]
  readonly wait: AgentWait
}

/** `reason` explains why no SSH agent is available. It is worded to be inserted into an error message. */
export interface NoAgent {
  readonly agent: null
  readonly reason: string
}

/** Some agents ask the user to unlock them before they list their keys. */
const UNLOCK_TIMEOUT_MS = 60_000

const windowsPipe = '\\\\.\\pipe\\openssh-ssh-agent'

/**
 * Requests the agent's keys.
 * @param identityAgent a socket path, `DEFAULT_AGENT`, or null for no agent. `DEFAULT_AGENT` uses
 * SSH_AUTH_SOCK. If that is not set on Windows, it falls back to the OpenSSH agent's pipe.
 */
export async function findAgent(
  identityAgent: string | null,
  deps: Pick<TransportDeps, 'env' | 'platform'>,
  wait: AgentWait,
): Promise<FoundAgent | NoAgent> {
  if (identityAgent === null) return { agent: null, reason: 'IdentityAgent is set to none in the SSH config' }
  const address = identityAgent === DEFAULT_AGENT ? findAgentAddress(deps) : identityAgent
  if (address === null) return { agent: null, reason: 'SSH_AUTH_SOCK is not set' }
  const agent = ssh2.createAgent(address)
  const listing = new Promise<FoundAgent | NoAgent>((resolve) => {
    const respond = (reason: string): void => resolve({ agent: null, reason })
    const timer = setTimeout(
      () => respond(`the agent at ${address} is not responding`),
      UNLOCK_TIMEOUT_MS,
    ).unref()
    agent.getIdentities((error, keys) => {
      clearTimeout(timer)
      if (error) respond(`no agent is listening on ${address}`)
      else resolve({ agent, keys: (keys ?? []).flatMap(parseListedKey), wait })
    })
  })
  return wait.during(listing)
}

/** The key formats that ssh2 agents can return. */
type ListedKey = string | Buffer | ParsedKey | { readonly pubKey: ListedKey }

function parseListedKey(key: ListedKey): ParsedKey[] {
  if (typeof key === 'object' && 'pubKey' in key) return parseListedKey(key.pubKey)
  const parsed = ssh2.utils.parseKey(key)
  return parsed instanceof Error ? [] : [parsed]
}

/**
 * Splits `files` by whether the SSH agent holds the key. `agentKeys` has the matching agent keys in file order,
 * and `others` has the remaining files.
 */
export async function matchAgentKeys(
  files: readonly string[],
  found: FoundAgent | NoAgent,
): Promise<{ readonly agentKeys: readonly ParsedKey[]; readonly others: readonly string[] }> {
  if (found.agent === null) return { agentKeys: [], others: files }
  const held = new Map<string, ParsedKey>()
  for (const file of files) {
    const publicKey = await readPublicKey(file)
    const key = found.keys.find((each) => publicKey?.equals(each.getPublicSSH()) === true)
    if (key !== undefined) held.set(file, key)
  }
  return { agentKeys: [...new Set(held.values())], others: files.filter((each) => !held.has(each)) }
}

/**
 * Wraps one SSH agent key to detect whether the server accepted it. ssh2 asks for a signature only after
 * acceptance, so check `hasSigned`.
 */
export class AgentKey extends ssh2.BaseAgent<ParsedKey> {
  readonly #found: FoundAgent
  readonly #key: ParsedKey
  hasSigned = false

  constructor(found: FoundAgent, key: ParsedKey) {
    super()
    this.#found = found
    this.#key = key
  }

  getIdentities(respond: IdentityCallback<ParsedKey>): void {
    respond(null, [this.#key])
  }

  sign(key: ParsedKey, data: Buffer, options: SigningRequestOptions | SignCallback, done?: SignCallback) {
    const finish = typeof options === 'function' ? options : done
    const { agent, wait } = this.#found
    wait.isSignatureMissing = true
    const signing = new Promise<Parameters<SignCallback>>((resolve) => {
      const timer = setTimeout(() => resolve([new Error('timed out')]), APPROVAL_TIMEOUT_MS).unref()
      agent.sign(key, data, typeof options === 'function' ? {} : options, (...result) => {
        clearTimeout(timer)
        resolve(result)
      })
    })
    wait
      .during(signing)
      .then(([error, signature]) => {
        this.hasSigned = !error
        wait.isSignatureMissing = !this.hasSigned
        return finish?.(error, signature)
      })
      .catch(() => {}) // The login has already ended.
  }
}

const findAgentAddress = ({ env, platform }: Pick<TransportDeps, 'env' | 'platform'>): string | null =>
  env['SSH_AUTH_SOCK'] || (platform === 'win32' ? windowsPipe : null)
