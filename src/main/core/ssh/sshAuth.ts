// SSH authentication for one hop: which credentials are offered in which order, and how failures are reported.
import { basename } from 'node:path'
import type { AnyAuthMethod, AuthenticationType, ParsedKey, Prompt } from 'ssh2'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { SshHop } from '../../../shared/model/connection.ts'
import { expandPath } from '../platform/paths.ts'
import { AgentKey, findAgent, keysOfFiles, type FoundAgent, type NoAgent } from './authAgent.ts'
import { hopName } from '../endpoints/endpoint.ts'
import type { Ask, LinkDeps, Question } from '../endpoints/linkDeps.ts'
import { openPrivateKey } from './privateKey.ts'
import { namedIdentities, type SshSettings } from './sshSettings.ts'
import { onlyForSsh } from './systemSsh.ts'

/** Supplies the credentials of one login to ssh2, one at a time. */
export interface Login {
  /** Returns the next method, or false if none is left. `accepted` is null until the server lists its methods. */
  next(
    accepted: readonly AuthenticationType[] | null,
    partial: boolean,
  ): AnyAuthMethod | false | Promise<AnyAuthMethod | false>
  /** Builds the error after all methods have failed, or after the server disconnected because of too many keys. */
  refusal(hungUp?: boolean): AppError
  /** The number of keys offered, or 0 if the server accepted one. */
  keysRefused(): number
  /** Aborts if the user cancels or cannot be prompted. Nothing more should be sent to the server. */
  readonly givenUp: AbortSignal
  /**
   * Returns the credentials that only the system's ssh supports, which are tried before prompting for a password.
   * Null if there are none or they have already been tried.
   */
  leftToSsh(): Promise<LeftToSsh | null>
}

export interface LeftToSsh {
  /** `user@host` as the user entered it. */
  readonly name: string
  /** Descriptions for error messages. */
  readonly proofs: readonly string[]
  readonly settings: SshSettings
  readonly ask: Ask | null
  /** True if a prompt can only be a second factor after a key. */
  readonly asksNext: boolean
}

interface Proof {
  readonly name: string
  readonly method: AnyAuthMethod
  readonly agentKey?: AgentKey
}

export interface LoginFacts {
  /** Selects the secret: 0 for the target, 1… for jump hosts. */
  readonly index: number
  readonly secret: string | null
  readonly ask: Ask | null
  readonly settings: SshSettings
  /** The error from the system's ssh, or null if it has not been tried. */
  readonly sshSaid: AppError | null
  readonly deps: Pick<LinkDeps, 'homeDir' | 'env' | 'platform'>
}

/**
 * Collects the credentials for a hop before connecting.
 * @throws AppError ssh.agentMissing, ssh.keyUnreadable, ssh.keyUnsupported, ssh.passphraseNeeded, ssh.secretNeeded
 */
export async function prepareLogin(hop: SshHop, facts: LoginFacts): Promise<Login> {
  const { auth, user: username } = hop
  switch (auth.kind) {
    case 'agent': {
      const found = await findAgent(facts.settings.identityAgent, facts.deps)
      if (found.agent === null)
        throw new AppError('ssh.agentMissing', `No SSH agent is available: ${found.reason}.`)
      if (found.keys.length === 0) throw new AppError('ssh.agentMissing', 'The SSH agent has no usable keys.')
      const { held } = await keysOfFiles(facts.settings.identityFiles, found)
      const others =
        facts.settings.identitiesOnly && held.length > 0
          ? []
          : found.keys.filter((each) => !held.includes(each))
      return login(hop, facts, agentProofs(username, found, [...held, ...others]))
    }
    case 'key': {
      const path = expandPath(auth.path, facts.deps.homeDir)
      const alone = { ...facts, settings: { ...facts.settings, identityFiles: [path], identitiesOnly: true } }
      try {
        const key = await openPrivateKey(path, facts.secret ?? auth.passphrase ?? null, facts.index)
        return login(hop, alone, [keyProof(username, path, key)])
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        // Like ssh, accept a public key file if the agent holds the private key.
        const found = await findAgent(facts.settings.identityAgent, facts.deps)
        const { held } = await keysOfFiles([path], found)
        if (held.length > 0) return login(hop, alone, agentProofs(username, found, held))
        if (error.code !== 'ssh.keyUnsupported') throw error
        return login(hop, alone, [], null, [{ path, error }])
      }
    }
    case 'password': {
      const password = facts.secret ?? auth.password ?? null
      if (password === null)
        throw new AppError('ssh.secretNeeded', `The password for ${hopName(hop)} is required.`, {
          details: { hop: facts.index },
        })
      return login(
        hop,
        facts,
        [{ name: 'the password', method: { type: 'password', username, password } }],
        password,
      )
    }
    case 'interactive':
      return login(hop, facts, [])
    case 'auto':
      return usualLogin(hop, facts)
    default:
      return assertNever(auth)
  }
}

/**
 * Works like the ssh command, except that the host's configured key files come before the agent's other keys,
 * because servers disconnect after a few failed keys. Interactive prompts come last. Unusable keys are skipped,
 * but a missing passphrase is requested before any password.
 */
async function usualLogin(hop: SshHop, facts: LoginFacts): Promise<Login> {
  const { settings, deps } = facts
  const proofs: Proof[] = []
  const problems: Problem[] = []
  const found = await findAgent(settings.identityAgent, deps)
  const { held, others } = await keysOfFiles(settings.identityFiles, found)
  const named = namedIdentities(settings, deps.homeDir)
  const offerAgent = (keys: readonly ParsedKey[]): void => {
    proofs.push(...agentProofs(hop.user, found, keys))
  }
  const offerFiles = async (files: readonly string[]): Promise<void> => {
    for (const path of files) {
      try {
        const key = await openPrivateKey(path, facts.secret, facts.index)
        proofs.push(keyProof(hop.user, path, key))
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (named.includes(path) || error.code !== 'ssh.keyUnreadable') problems.push({ path, error })
      }
    }
  }
  offerAgent(held)
  await offerFiles(others.filter((each) => named.includes(each)))
  if (found.agent !== null && !settings.identitiesOnly)
    offerAgent(found.keys.filter((each) => !held.includes(each)))
  await offerFiles(others.filter((each) => !named.includes(each)))
  const locked = lockedOf(problems)
  if (proofs.length === 0 && locked?.code === 'ssh.passphraseNeeded') throw locked
  return login(hop, facts, proofs, null, problems)
}

/** A key file that could not be loaded. */
interface Problem {
  readonly path: string
  readonly error: AppError
}

const lockedOf = (problems: readonly Problem[]): AppError | null =>
  (problems.find(({ error }) => error.code === 'ssh.passphraseNeeded') ?? problems[0])?.error ?? null

/** Offers agent keys one at a time, because ssh2 does not report which of several was accepted as a first factor. */
const agentProofs = (
  username: string,
  { agent }: FoundAgent | NoAgent,
  keys: readonly ParsedKey[],
): readonly Proof[] =>
  agent === null
    ? []
    : keys.map((key) => {
        const agentKey = new AgentKey(agent, key)
        return { name: agentName, method: { type: 'agent', username, agent: agentKey }, agentKey }
      })

const keyProof = (username: string, path: string, key: ParsedKey): Proof => ({
  name: `the key ${basename(path)}`,
  method: { type: 'publickey', username, key },
})

/**
 * Offers the credentials that the server supports, in order. Then tries keyboard-interactive if it was selected
 * or a second factor is required: a single hidden prompt gets the password, and other prompts go to the user.
 * `auto` also prompts as a last resort, asking for the password if the server accepts nothing else.
 */
function login(
  hop: SshHop,
  facts: LoginFacts,
  proofs: readonly Proof[],
  password: string | null = null,
  problems: readonly Problem[] = [],
): Login {
  const locked = lockedOf(problems)
  const untried = [...proofs]
  const tried: string[] = []
  let offered: Proof | null = null
  let accepts: readonly AuthenticationType[] = []
  /** The server accepted one factor and requires another. */
  let isHalfway = false
  const asked = new Set<AuthenticationType>()
  let isPrompted = false
  let passwordUsed = false
  const givenUp = new AbortController()
  let left: LeftToSsh | null = null
  const sshSaid = facts.sshSaid && `${facts.sshSaid.message} ${facts.sshSaid.hint}`
  let mayBeLeft = sshSaid === null && ['auto', 'agent', 'key'].includes(hop.auth.kind)

  const answersOf = async (question: Omit<Question, 'host'>): Promise<readonly string[] | null> => {
    if (facts.ask === null) {
      givenUp.abort(
        new AppError('ssh.secretNeeded', `${hopName(hop)} requires additional input: ${wordsOf(question)}`, {
          hint: 'You will be prompted when you connect.',
          details: { hop: facts.index, isQuestion: true },
        }),
      )
      return null
    }
    try {
      const answers = await facts.ask({ host: hop.host, ...question })
      if (answers !== null) return answers
      givenUp.abort(new AppError('cancelled', `The login prompt for ${hopName(hop)} was not answered.`))
    } catch (error) {
      givenUp.abort(error)
    }
    return null
  }

  const prompt = async (
    title: string,
    prompts: readonly Prompt[],
    finish: (answers: string[]) => void,
  ): Promise<void> => {
    const only = prompts.length === 1 ? prompts[0] : undefined
    if (only && only.echo !== true && password !== null && !passwordUsed) {
      passwordUsed = true
      tried.push('the password')
      finish([password])
      return
    }
    isPrompted = true
    const shown = prompts.map(({ prompt: text, echo }) => ({ text: text.trim(), echo: echo === true }))
    const answers = await answersOf({ title, prompts: shown })
    if (answers === null) return
    if (!tried.includes('your answers')) tried.push('your answers')
    finish([...answers])
  }

  const typedPassword = async (): Promise<AnyAuthMethod | false> => {
    isPrompted = true
    const prompts = [{ text: `Password for ${hopName(hop)}`, echo: false }]
    const [typed] = (await answersOf({ title: '', prompts })) ?? []
    if (typed === undefined) return false
    tried.push('the password')
    return { type: 'password', username: hop.user, password: typed }
  }

  // A missing passphrase takes priority, because its error makes the UI ask for the passphrase.
  const lastResort = hop.auth.kind === 'auto' && facts.ask !== null && locked?.code !== 'ssh.passphraseNeeded'

  const leftToSsh = async (): Promise<LeftToSsh | null> => {
    if (!mayBeLeft || !accepts.includes('publickey')) return left
    mayBeLeft = false
    const securityKeys = problems.flatMap(({ path, error }) =>
      error.code === 'ssh.keyUnsupported' ? [path] : [],
    )
    const found = await onlyForSsh(facts.settings, securityKeys, facts.deps)
    left =
      found.length === 0
        ? null
        : {
            name: hopName(hop),
            proofs: found,
            settings: facts.settings,
            ask: facts.ask,
            asksNext: !accepts.includes('keyboard-interactive'),
          }
    return left
  }

  const lastOffer = (
    accepted: readonly AuthenticationType[],
  ): AnyAuthMethod | false | Promise<AnyAuthMethod | false> => {
    const wanted =
      hop.auth.kind === 'interactive' || isHalfway || lastResort || (password !== null && !passwordUsed)
    if (!wanted || isPrompted) return false
    if (accepted.includes('keyboard-interactive') && !asked.has('keyboard-interactive')) {
      asked.add('keyboard-interactive')
      return {
        type: 'keyboard-interactive',
        username: hop.user,
        prompt: (name, instructions, _language, prompts, finish) =>
          void prompt([name, instructions].filter(Boolean).join('\n'), prompts, finish),
      }
    }
    if ((lastResort || isHalfway) && accepted.includes('password') && !asked.has('password')) {
      asked.add('password')
      return typedPassword()
    }
    return false
  }

  const keysRefused = (): number =>
    isHalfway || offered?.agentKey?.hasSigned === true
      ? 0
      : tried.filter((name) => name === agentName || name.startsWith('the key ')).length

  return {
    givenUp: givenUp.signal,
    next(accepted, partial) {
      // Start with `none`: the rejection lists the supported methods and does not count as a failed attempt.
      if (accepted === null) return { type: 'none', username: hop.user }
      // ssh2 hides the server's response to an agent key. If a key signed but the login continues, it was the
      // first factor. The second is almost always a prompt; if not, the next response lists the methods.
      const isAgentStep = offered?.agentKey?.hasSigned === true
      offered = null
      isHalfway ||= partial || isAgentStep
      if (isAgentStep) return lastOffer(['keyboard-interactive'])
      accepts = accepted
      for (;;) {
        const proof = untried.shift()
        if (!proof) break
        const needs = proof.method.type === 'agent' ? 'publickey' : proof.method.type
        if (proof.method.type === 'password') {
          if (accepted.includes('password')) passwordUsed = true
          else continue // The password may still be used for keyboard-interactive.
        } else if (!accepted.includes(needs)) continue
        tried.push(proof.name)
        offered = proof
        return proof.method
      }
      if (isHalfway) return lastOffer(accepted)
      return leftToSsh().then((found) => (found === null ? lastOffer(accepted) : false))
    },
    leftToSsh,
    keysRefused,
    refusal(hungUp = false) {
      if (givenUp.signal.aborted && givenUp.signal.reason instanceof AppError) return givenUp.signal.reason
      const keys = keysRefused()
      if (hungUp && keys > 1)
        return new AppError('ssh.authFailed', `${hop.host} closed the connection after ${keys} keys.`, {
          hint: 'Set the key with IdentityFile in ~/.ssh/config, or choose it here.',
          details: { hop: facts.index, keys },
        })
      if (locked?.code === 'ssh.passphraseNeeded') return locked
      const takes = accepts.filter((method) => method !== 'none')
      const details = { hop: facts.index, accepts: [...takes] }
      const asks = takes.includes('password') || takes.includes('keyboard-interactive')
      const hint = sshSaid ?? hintFor(hop, asks && !isPrompted)
      if (hop.auth.kind === 'auto' && tried.length === 0 && !isPrompted) {
        if (locked) return locked
        return new AppError('ssh.authFailed', `No SSH agent or key file was found for ${hopName(hop)}.`, {
          hint: hint ?? noProofHint,
          details,
        })
      }
      const offer =
        tried.length > 0
          ? `did not accept ${listed(counted(tried))}`
          : `does not support any of the offered login methods`
      const only = takes.length > 0 ? `; it accepts ${listed(takes)}` : ''
      return new AppError('ssh.authFailed', `${hopName(hop)} ${offer}${only}.`, {
        ...(hint === null ? {} : { hint }),
        details,
      })
    },
  }
}

const agentName = 'the agent'

/** Collapses the agent's keys into one entry, such as `the agent (8 keys)`. */
function counted(tried: readonly string[]): readonly string[] {
  const keys = tried.filter((name) => name === agentName).length
  const words = `${agentName} (${keys === 1 ? '1 key' : `${keys} keys`})`
  return [...new Set(tried)].map((name) => (name === agentName ? words : name))
}

const wordsOf = ({ prompts }: Pick<Question, 'prompts'>): string =>
  `“${prompts.map(({ text }) => text.replace(/[:\s]+$/, '')).join(', ')}”.`

const noProofHint = 'Start an SSH agent and add a key (ssh-add), or choose a key file or a password.'

/** Returns a hint if the server accepts interactive login but the user could not be prompted. */
const hintFor = (hop: SshHop, unasked: boolean): string | null =>
  hop.auth.kind === 'auto' && unasked
    ? 'Choose Password under “Log in with”, or add the cluster and answer the server’s prompts when it connects.'
    : null

const listed = (items: readonly string[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`
