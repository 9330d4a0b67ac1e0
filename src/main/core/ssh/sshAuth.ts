// Authenticates with one SSH server: chooses which credentials to offer in which order, and explains failures.
import { basename } from 'node:path'
import type { AnyAuthMethod, AuthenticationType, ParsedKey, Prompt } from 'ssh2'
import { AppError, assertNever } from '#shared/errors.ts'
import type { SshHop } from '#shared/model/connection.ts'
import { expandPath } from '../platform/paths.ts'
import { AgentKey, matchAgentKeys, type FoundAgent, type NoAgent } from './authAgent.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'
import type { PromptUser, TransportDeps, AuthPrompt } from '../dockerEndpoints/transportDeps.ts'
import { findLoginAgent } from './loginAgent.ts'
import { openPrivateKey } from './privateKey.ts'
import { getCustomIdentityFiles, type SshSettings } from './sshSettings.ts'
import { findSystemSshCredentials } from './systemSsh.ts'
import type { AgentWait } from './agentWait.ts'
import { joinNames } from '#shared/text/strings.ts'

/** Supplies ssh2 with the credentials for one authentication attempt, one at a time. */
export interface Login {
  /**
   * Returns the next authentication method to try, or false if none is left. `accepted` is null until the
   * server has listed the methods it supports.
   */
  next(
    accepted: readonly AuthenticationType[] | null,
    partial: boolean,
  ): AnyAuthMethod | false | Promise<AnyAuthMethod | false>
  /**
   * Builds the error after all methods have failed, or after the server disconnected because of too many
   * keys.
   */
  getError(hungUp?: boolean): AppError
  /** Returns the number of keys that the server rejected, or 0 if it accepted any key. */
  countRejectedKeys(): number
  /** Aborts if the user cancels or cannot be prompted. Nothing more should be sent to the server. */
  readonly canceled: AbortSignal
  /**
   * Returns the credentials that only the installed ssh command can use, such as security keys. They are
   * tried before a password prompt. Returns null if there are none, or if the ssh command has already been
   * tried.
   */
  getSystemSshFallback(): Promise<SystemSshFallback | null>
}

export interface SystemSshFallback {
  /** `user@host` as the user entered it. */
  readonly name: string
  /** Descriptions of the credentials, for error messages. */
  readonly credentialLabels: readonly string[]
  readonly settings: SshSettings
  readonly ask: PromptUser | null
  /**
   * Whether ssh may prompt for a second factor. True only if the server requires a key first. Otherwise ssh
   * could ask for a password and log in without the key.
   */
  readonly allowsPrompts: boolean
}

interface SshCredential {
  readonly name: string
  readonly method: AnyAuthMethod
  readonly agentKey?: AgentKey
}

export interface LoginContext {
  /** Which host this login is for: 0 is the target, and jump hosts are numbered from 1. */
  readonly index: number
  readonly secret: string | null
  readonly ask: PromptUser | null
  readonly settings: SshSettings
  readonly agentWait: AgentWait
  /** The error from the system's ssh, or null if it has not been tried. */
  readonly systemSshError: AppError | null
  readonly deps: Pick<TransportDeps, 'homeDir' | 'env' | 'platform' | 'isOneShot'>
}

/**
 * Collects the credentials for one SSH host before connecting to it.
 * Throws AppError `ssh.agentMissing`, `ssh.keyUnreadable`, `ssh.keyUnsupported` or
 * `ssh.passphraseNeeded` if the agent or key is unusable. Throws AppError `ssh.secretNeeded` if the password is
 * missing.
 */
export async function prepareLogin(hop: SshHop, context: LoginContext): Promise<Login> {
  const { auth, user: username } = hop
  switch (auth.kind) {
    case 'agent': {
      const found = await findLoginAgent(context)
      if (found.agent === null)
        throw new AppError('ssh.agentMissing', `No SSH agent is available: ${found.reason}.`)
      if (found.keys.length === 0) throw new AppError('ssh.agentMissing', 'The SSH agent has no usable keys.')
      const { agentKeys } = await matchAgentKeys(context.settings.identityFiles, found)
      const others =
        context.settings.identitiesOnly && agentKeys.length > 0
          ? []
          : found.keys.filter((each) => !agentKeys.includes(each))
      return createLogin(hop, context, toAgentCredentials(username, found, [...agentKeys, ...others]))
    }
    case 'key': {
      const path = expandPath(auth.path, context.deps.homeDir)
      const singleKeyContext = {
        ...context,
        settings: { ...context.settings, identityFiles: [path], identitiesOnly: true },
      }
      try {
        const key = await openPrivateKey(path, context.secret ?? auth.passphrase ?? null, context.index)
        return createLogin(hop, singleKeyContext, [toKeyCredential(username, path, key)])
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        // Like ssh, accept a public key file if the agent holds the private key.
        const found = await findLoginAgent(singleKeyContext)
        const { agentKeys } = await matchAgentKeys([path], found)
        if (agentKeys.length > 0)
          return createLogin(hop, singleKeyContext, toAgentCredentials(username, found, agentKeys))
        if (error.code !== 'ssh.keyUnsupported') throw error
        return createLogin(hop, singleKeyContext, [], null, [{ path, error }])
      }
    }
    case 'password': {
      const password = context.secret ?? auth.password ?? null
      if (password === null)
        throw new AppError('ssh.secretNeeded', `The password for ${hopName(hop)} is required.`, {
          details: { hop: context.index },
        })
      return createLogin(
        hop,
        context,
        [{ name: 'the password', method: { type: 'password', username, password } }],
        password,
      )
    }
    case 'interactive':
      return createLogin(hop, context, [])
    case 'auto':
      return prepareAutoLogin(hop, context)
    default:
      return assertNever(auth)
  }
}

/**
 * Chooses credentials like the ssh command, except that the key files configured for the host are offered
 * before other agent keys. The order matters because servers disconnect after a few rejected keys.
 *
 * Unusable keys are skipped, and interactive prompts come last. If a key's passphrase is missing, the user is
 * asked for that passphrase rather than for a password.
 */
async function prepareAutoLogin(hop: SshHop, context: LoginContext): Promise<Login> {
  const { settings, deps } = context
  const credentials: SshCredential[] = []
  const problems: KeyProblem[] = []
  const found = await findLoginAgent(context)
  const { agentKeys, others } = await matchAgentKeys(settings.identityFiles, found)
  const configuredFiles = getCustomIdentityFiles(settings, deps.homeDir)
  const offerAgent = (keys: readonly ParsedKey[]): void => {
    credentials.push(...toAgentCredentials(hop.user, found, keys))
  }
  const offerFiles = async (files: readonly string[]): Promise<void> => {
    for (const path of files) {
      try {
        const key = await openPrivateKey(path, context.secret, context.index)
        credentials.push(toKeyCredential(hop.user, path, key))
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (configuredFiles.includes(path) || error.code !== 'ssh.keyUnreadable')
          problems.push({ path, error })
      }
    }
  }
  offerAgent(agentKeys)
  await offerFiles(others.filter((each) => configuredFiles.includes(each)))
  if (found.agent !== null && !settings.identitiesOnly)
    offerAgent(found.keys.filter((each) => !agentKeys.includes(each)))
  await offerFiles(others.filter((each) => !configuredFiles.includes(each)))
  const keyError = pickKeyError(problems)
  if (credentials.length === 0 && keyError?.code === 'ssh.passphraseNeeded') throw keyError
  return createLogin(hop, context, credentials, null, problems)
}

/** A key file that could not be loaded. */
interface KeyProblem {
  readonly path: string
  readonly error: AppError
}

const pickKeyError = (problems: readonly KeyProblem[]): AppError | null =>
  (problems.find(({ error }) => error.code === 'ssh.passphraseNeeded') ?? problems[0])?.error ?? null

/** Offers agent keys one at a time, because ssh2 does not report which key the server accepted. */
const toAgentCredentials = (
  username: string,
  found: FoundAgent | NoAgent,
  keys: readonly ParsedKey[],
): readonly SshCredential[] =>
  found.agent === null
    ? []
    : keys.map((key) => {
        const agentKey = new AgentKey(found, key)
        return { name: agentName, method: { type: 'agent', username, agent: agentKey }, agentKey }
      })

const toKeyCredential = (username: string, path: string, key: ParsedKey): SshCredential => ({
  name: `the key ${basename(path)}`,
  method: { type: 'publickey', username, key },
})

/**
 * Tries to authenticate in this order:
 * 1. The credentials whose method the server supports.
 * 2. Keyboard-interactive, if the user selected it or the server requires a second factor. A single hidden
 * prompt is answered with the password. Other prompts are shown to the user.
 *
 * With `auto` authentication, the user is also prompted after all keys have failed. If the server does not
 * send a prompt of its own, Swarmdeck asks for the password.
 */
function createLogin(
  hop: SshHop,
  context: LoginContext,
  credentials: readonly SshCredential[],
  password: string | null = null,
  problems: readonly KeyProblem[] = [],
): Login {
  const keyError = pickKeyError(problems)
  const untried = [...credentials]
  const tried: string[] = []
  let triedKeys = 0
  let offered: SshCredential | null = null
  let accepts: readonly AuthenticationType[] = []
  /** The server accepted one factor and requires another. */
  let needsSecondFactor = false
  const promptedMethods = new Set<AuthenticationType>()
  let hasPrompted = false
  let passwordUsed = false
  const canceled = new AbortController()
  let fallback: SystemSshFallback | null = null
  const systemSshMessage =
    context.systemSshError && `${context.systemSshError.message} ${context.systemSshError.hint}`
  let canFallBack = systemSshMessage === null && ['auto', 'agent', 'key'].includes(hop.auth.kind)

  const promptUser = async (question: Omit<AuthPrompt, 'host'>): Promise<readonly string[] | null> => {
    if (context.ask === null) {
      canceled.abort(
        new AppError(
          'ssh.secretNeeded',
          `${hopName(hop)} requires additional input: ${formatPrompts(question)}`,
          {
            hint: context.deps.isOneShot ? commandHint : 'You will be prompted when you connect.',
            details: { hop: context.index, isQuestion: true },
          },
        ),
      )
      return null
    }
    try {
      const answers = await context.ask({ host: hop.host, ...question })
      if (answers !== null) return answers
      canceled.abort(new AppError('cancelled', `The login prompt for ${hopName(hop)} was not answered.`))
    } catch (error) {
      canceled.abort(error)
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
    hasPrompted = true
    const displayPrompts = prompts.map(({ prompt: text, echo }) => ({
      text: text.trim(),
      echo: echo === true,
    }))
    const answers = await promptUser({ title, prompts: displayPrompts })
    if (answers === null) return
    if (!tried.includes('your answers')) tried.push('your answers')
    finish([...answers])
  }

  const promptForPassword = async (): Promise<AnyAuthMethod | false> => {
    hasPrompted = true
    const prompts = [{ text: `Password for ${hopName(hop)}`, echo: false }]
    const [enteredPassword] = (await promptUser({ title: '', prompts })) ?? []
    if (enteredPassword === undefined) return false
    tried.push('the password')
    return { type: 'password', username: hop.user, password: enteredPassword }
  }

  // If a key needs a passphrase, do not prompt for a password. Let the login fail, so that the UI asks for
  // the passphrase.
  const promptsAsLastResort =
    hop.auth.kind === 'auto' && context.ask !== null && keyError?.code !== 'ssh.passphraseNeeded'

  const getSystemSshFallback = async (): Promise<SystemSshFallback | null> => {
    if (!canFallBack || !accepts.includes('publickey')) return fallback
    canFallBack = false
    const securityKeys = problems.flatMap(({ path, error }) =>
      error.code === 'ssh.keyUnsupported' ? [path] : [],
    )
    const found = await findSystemSshCredentials(context.settings, securityKeys, context.deps)
    fallback =
      found.length === 0
        ? null
        : {
            name: hopName(hop),
            credentialLabels: found,
            settings: context.settings,
            ask: context.ask,
            allowsPrompts: !accepts.includes('keyboard-interactive'),
          }
    return fallback
  }

  const nextInteractiveMethod = (
    accepted: readonly AuthenticationType[],
  ): AnyAuthMethod | false | Promise<AnyAuthMethod | false> => {
    const shouldPrompt =
      hop.auth.kind === 'interactive' ||
      needsSecondFactor ||
      promptsAsLastResort ||
      (password !== null && !passwordUsed)
    if (!shouldPrompt || hasPrompted) return false
    if (accepted.includes('keyboard-interactive') && !promptedMethods.has('keyboard-interactive')) {
      promptedMethods.add('keyboard-interactive')
      return {
        type: 'keyboard-interactive',
        username: hop.user,
        prompt: (name, instructions, _language, prompts, finish) =>
          void prompt([name, instructions].filter(Boolean).join('\n'), prompts, finish),
      }
    }
    if (
      (promptsAsLastResort || needsSecondFactor) &&
      accepted.includes('password') &&
      !promptedMethods.has('password')
    ) {
      promptedMethods.add('password')
      return promptForPassword()
    }
    return false
  }

  const countRejectedKeys = (): number =>
    needsSecondFactor || offered?.agentKey?.hasSigned === true ? 0 : triedKeys

  return {
    canceled: canceled.signal,
    next(accepted, partial) {
      // Try the `none` method first. The server rejects it with a list of the supported methods, and does not
      // count it as a failed login.
      if (accepted === null) return { type: 'none', username: hop.user }
      // If the agent has signed, the server accepted its key. The login is still incomplete, so a second
      // factor must be needed, although ssh2 does not report this. Try keyboard-interactive: if that is the
      // wrong method, the server replies with the methods it supports.
      const wasAgentKeyAccepted = offered?.agentKey?.hasSigned === true
      offered = null
      needsSecondFactor ||= partial || wasAgentKeyAccepted
      if (wasAgentKeyAccepted) return nextInteractiveMethod(['keyboard-interactive'])
      accepts = accepted
      for (;;) {
        const credential = untried.shift()
        if (!credential) break
        const requiredMethod = credential.method.type === 'agent' ? 'publickey' : credential.method.type
        if (credential.method.type === 'password') {
          if (accepted.includes('password')) passwordUsed = true
          else continue // The password may still be used for keyboard-interactive.
        } else if (!accepted.includes(requiredMethod)) continue
        tried.push(credential.name)
        if (requiredMethod === 'publickey') triedKeys += 1
        offered = credential
        return credential.method
      }
      if (needsSecondFactor) return nextInteractiveMethod(accepted)
      return getSystemSshFallback().then((found) =>
        found === null ? nextInteractiveMethod(accepted) : false,
      )
    },
    getSystemSshFallback,
    countRejectedKeys,
    getError(hungUp = false) {
      if (canceled.signal.aborted && canceled.signal.reason instanceof AppError) return canceled.signal.reason
      const keys = countRejectedKeys()
      if (hungUp && keys > 1)
        return new AppError(
          'ssh.authFailed',
          `${hop.host} closed the connection after Swarmdeck tried ${keys} SSH keys.`,
          {
            hint: 'Set the key with IdentityFile in ~/.ssh/config, or use a key file.',
            details: { hop: context.index, keys },
          },
        )
      if (keyError?.code === 'ssh.passphraseNeeded') return keyError
      const methods = accepts.filter((method) => method !== 'none')
      const details = { hop: context.index, accepts: [...methods] }
      const supportsPrompts = methods.includes('password') || methods.includes('keyboard-interactive')
      const hint =
        systemSshMessage ??
        (context.deps.isOneShot ? commandHint : hintFor(hop, supportsPrompts && !hasPrompted))
      if (hop.auth.kind === 'auto' && tried.length === 0 && !hasPrompted) {
        if (keyError) return keyError
        return new AppError('ssh.authFailed', `No SSH agent or key file was found for ${hopName(hop)}.`, {
          hint: hint ?? noCredentialsHint,
          details,
        })
      }
      const offer =
        tried.length > 0
          ? `did not accept ${joinNames(collapseAgentKeys(tried))}`
          : `does not support any of the offered login methods`
      const only = methods.length > 0 ? `; it accepts ${joinNames(methods)}` : ''
      return new AppError('ssh.authFailed', `${hopName(hop)} ${offer}${only}.`, {
        ...(hint === null ? {} : { hint }),
        details,
      })
    },
  }
}

const agentName = 'the agent'
const commandHint =
  'Commands never prompt. Check the user name, and load a key that the server accepts with ssh-add, or set IdentityFile in ~/.ssh/config.'

/** Collapses the agent's keys into one entry, such as `the agent (8 keys)`. */
function collapseAgentKeys(tried: readonly string[]): readonly string[] {
  const keys = tried.filter((name) => name === agentName).length
  const label = `${agentName} (${keys === 1 ? '1 key' : `${keys} keys`})`
  return [...new Set(tried)].map((name) => (name === agentName ? label : name))
}

const formatPrompts = ({ prompts }: Pick<AuthPrompt, 'prompts'>): string =>
  `“${prompts.map(({ text }) => text.replace(/[:\s]+$/, '')).join(', ')}”.`

const noCredentialsHint = 'Start an SSH agent and add a key (ssh-add), or use a key file.'

/** Returns a hint if the server accepts interactive login but the user could not be prompted. */
const hintFor = (hop: SshHop, wasNotPrompted: boolean): string | null =>
  hop.auth.kind === 'auto' && wasNotPrompted
    ? 'Choose “Password” under “Log in with”. Or add the cluster now, and Swarmdeck will show the login prompts when it connects.'
    : null
