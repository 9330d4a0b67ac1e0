// How to log in at one hop: which proofs are offered in which order, and what a refusal means.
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

/** The proofs of one login, given to ssh2 one after the other. */
export interface Login {
  /** What to offer next; false when nothing is left. `accepted` is null before the server said what it takes. */
  next(
    accepted: readonly AuthenticationType[] | null,
    partial: boolean,
  ): AnyAuthMethod | false | Promise<AnyAuthMethod | false>
  /** Why it failed, once nothing is left, or once the server has hung up after too many keys. */
  refusal(hungUp?: boolean): AppError
  /** How many keys were offered of which the server wanted none. */
  keysRefused(): number
  /** Aborts when the user gives up, or nobody is there to answer: nothing more is to be said to the server. */
  readonly givenUp: AbortSignal
  /** What only the system's ssh can offer, tried before the user is asked for a password. Null for nothing, or after that try. */
  leftToSsh(): Promise<LeftToSsh | null>
}

export interface LeftToSsh {
  /** Login and host as the user named them. */
  readonly name: string
  /** In words. */
  readonly proofs: readonly string[]
  readonly settings: SshSettings
  readonly ask: Ask | null
  /** Whether a question can only be the second step after a key. */
  readonly asksNext: boolean
}

interface Proof {
  readonly name: string
  readonly method: AnyAuthMethod
  /** Set for a key of the agent. */
  readonly agentKey?: AgentKey
}

export interface LoginFacts {
  /** 0 is the target, 1… the jump hosts: which secret is meant. */
  readonly index: number
  readonly secret: string | null
  readonly ask: Ask | null
  readonly settings: SshSettings
  /** Why the system's ssh could not log in; null before it has tried. */
  readonly sshSaid: AppError | null
  readonly deps: Pick<LinkDeps, 'homeDir' | 'env' | 'platform'>
}

/**
 * Gathers what can be offered at a hop before any connection is made.
 * @throws AppError ssh.agentMissing, ssh.keyUnreadable, ssh.keyUnsupported, ssh.passphraseNeeded, ssh.secretNeeded
 */
export async function prepareLogin(hop: SshHop, facts: LoginFacts): Promise<Login> {
  const { auth, user: username } = hop
  switch (auth.kind) {
    case 'agent': {
      const found = await findAgent(facts.settings.identityAgent, facts.deps)
      if (found.agent === null)
        throw new AppError('ssh.agentMissing', `There is no SSH agent to log in with: ${found.reason}.`)
      if (found.keys.length === 0)
        throw new AppError('ssh.agentMissing', 'The SSH agent holds no key that can be used.')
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
        // As ssh does: its public half is enough where the agent holds the key.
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
        throw new AppError('ssh.secretNeeded', `The password of ${hopName(hop)} is not known.`, {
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
 * Like the ssh command, but that the key files named for the host come before what else the agent holds: a server counts each
 * key, and ends the login after a few. Then what the server asks. Unusable keys are passed over, but a passphrase that is
 * missing is asked for before any password.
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

/** A key file that could not be opened here. */
interface Problem {
  readonly path: string
  readonly error: AppError
}

const lockedOf = (problems: readonly Problem[]): AppError | null =>
  (problems.find(({ error }) => error.code === 'ssh.passphraseNeeded') ?? problems[0])?.error ?? null

/** One by one: of several keys offered together, ssh2 does not tell which one the server accepted as a first step. */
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
 * Offers the proofs in order, those the server takes; then, where it is asked for or a second factor is due,
 * keyboard-interactive: one hidden question is answered with the password, all else by the user. `auto` asks too once
 * nothing else is left, for the password where the server takes only that.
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
  /** The server wants more after a proof that it accepted. */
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
        new AppError('ssh.secretNeeded', `${hopName(hop)} asks for more: ${wordsOf(question)}`, {
          hint: 'You can answer when you connect.',
          details: { hop: facts.index, isQuestion: true },
        }),
      )
      return null
    }
    try {
      const answers = await facts.ask({ host: hop.host, ...question })
      if (answers !== null) return answers
      givenUp.abort(new AppError('cancelled', `The questions of ${hopName(hop)} were not answered.`))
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
    if (!tried.includes('the answers given')) tried.push('the answers given')
    finish([...answers])
  }

  /** The password as the user types it. */
  const typedPassword = async (): Promise<AnyAuthMethod | false> => {
    isPrompted = true
    const prompts = [{ text: `Password of ${hopName(hop)}`, echo: false }]
    const [typed] = (await answersOf({ title: '', prompts })) ?? []
    if (typed === undefined) return false
    tried.push('the password')
    return { type: 'password', username: hop.user, password: typed }
  }

  // A key whose passphrase is missing comes first: its own error has that asked for.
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

  /** What the user is asked for. */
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
      // The first offer is no proof at all: the refusal names what the server takes, and costs no attempt.
      if (accepted === null) return { type: 'none', username: hop.user }
      // ssh2 does not pass on what the server answers to a key of the agent. A signature that did not log in was the first
      // step, and the second is nearly always a question; another answer tells what it takes instead.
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
          else continue // keyboard-interactive below may still take it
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
          hint: 'Name the key in ~/.ssh/config (IdentityFile) or choose it here.',
          details: { hop: facts.index, keys },
        })
      if (locked?.code === 'ssh.passphraseNeeded') return locked
      const takes = accepts.filter((method) => method !== 'none')
      const details = { hop: facts.index, accepts: [...takes] }
      const asks = takes.includes('password') || takes.includes('keyboard-interactive')
      const hint = sshSaid ?? hintFor(hop, asks && !isPrompted)
      if (hop.auth.kind === 'auto' && tried.length === 0 && !isPrompted) {
        if (locked) return locked
        return new AppError(
          'ssh.authFailed',
          `No SSH agent and no key file was found to log in to ${hopName(hop)}.`,
          { hint: hint ?? noProofHint, details },
        )
      }
      const offer =
        tried.length > 0 ? `did not accept ${listed(counted(tried))}` : `takes none of what was offered`
      const only = takes.length > 0 ? `; it takes ${listed(takes)}` : ''
      return new AppError('ssh.authFailed', `${hopName(hop)} ${offer}${only}.`, {
        ...(hint === null ? {} : { hint }),
        details,
      })
    },
  }
}

const agentName = 'the agent'

/** The agent's keys as one: `the agent (8 keys)`. */
function counted(tried: readonly string[]): readonly string[] {
  const keys = tried.filter((name) => name === agentName).length
  const words = `${agentName} (${keys === 1 ? '1 key' : `${keys} keys`})`
  return [...new Set(tried)].map((name) => (name === agentName ? words : name))
}

const wordsOf = ({ prompts }: Pick<Question, 'prompts'>): string =>
  `“${prompts.map(({ text }) => text.replace(/[:\s]+$/, '')).join(', ')}”.`

const noProofHint = 'Start an SSH agent and add a key (ssh-add), or choose a key file or a password.'

/** Where the server would take an answer of the user that nobody was there to give. */
const hintFor = (hop: SshHop, unasked: boolean): string | null =>
  hop.auth.kind === 'auto' && unasked
    ? 'Choose Password under “Log in with”, or add the cluster: you are then asked what the server asks.'
    : null

const listed = (items: readonly string[]): string =>
  items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`
