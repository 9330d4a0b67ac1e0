// Determines which password, passphrase or code a server needs, and how to submit it.
import { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'
import { SUDO_HOP, type SshAuth } from '#shared/model/connection.ts'
import {
  machineEndpoint,
  type Setup,
  type SetupChoices,
  type SetupMachine,
} from '#shared/model/setup/setup.ts'
import { hopOf } from '../../connections/sshErrorDetails.ts'

export interface SecretPrompt {
  readonly machineId: string
  readonly kind: 'password' | 'passphrase' | 'code' | 'sudo'
  /** Identifies what needs the secret: 0 is the server, 1 and up are its jump hosts, and -1 is sudo. */
  readonly hop: number
  /** For example, `anna@10.40.0.11`. */
  readonly target: string
  /** The error message to show if the secret that the user last entered was rejected. */
  readonly rejection: string | null
  /** The text of the SSH server's interactive prompt. Empty unless `kind` is `code`. */
  readonly question: string
  /**
   * True if the server rejected the SSH key, so entering a password switches it to password authentication.
   */
  readonly changesLogin: boolean
}

const authMethodsSchema = z.object({ accepts: z.array(z.string()) })
const sudoDetailsSchema = z.object({ sudo: z.enum(['missing', 'refused']) })
const wasSecretRejected = ({ details }: AppErrorData): boolean => details?.['wrong'] === true

/** Returns the prompt to show for a server, or null if entering a secret would not fix its error. */
export function findSecretPrompt(setup: Setup, machine: SetupMachine): SecretPrompt | null {
  const errors = (setup.checks.find((each) => each.machineId === machine.id)?.findings ?? []).flatMap(
    ({ error }) => (error === null ? [] : [error]),
  )
  for (const error of errors) {
    const prompt = promptForError(setup.choices, machine, error)
    if (prompt !== null) return prompt
  }
  if (errors.length > 0 || !setup.secretsMissing.includes(machine.id)) return null
  const hop = Math.max(
    0,
    hopsOf(setup.choices, machine).findIndex(({ auth }) => auth.kind === 'password'),
  )
  return {
    ...promptTarget(setup.choices, machine, hop),
    kind: 'password',
    rejection: null,
    question: '',
    changesLogin: false,
  }
}

function promptForError(
  choices: SetupChoices,
  machine: SetupMachine,
  error: AppErrorData,
): SecretPrompt | null {
  const hop = hopOf(error)
  const auth = hopsOf(choices, machine)[hop]?.auth
  const defaults = {
    ...promptTarget(choices, machine, hop),
    rejection: null,
    question: '',
    changesLogin: false,
  }
  switch (error.code) {
    case 'ssh.secretNeeded':
      return auth?.kind === 'password'
        ? { ...defaults, kind: 'password' }
        : {
            ...defaults,
            kind: 'code',
            question: error.message,
            rejection: wasSecretRejected(error) ? `${defaults.target} did not accept your response.` : null,
          }
    case 'ssh.passphraseNeeded':
      return {
        ...defaults,
        kind: 'passphrase',
        rejection: wasSecretRejected(error) ? 'The passphrase is incorrect.' : null,
      }
    case 'ssh.authFailed': {
      if (auth?.kind === 'password')
        return { ...defaults, kind: 'password', rejection: `${defaults.target} did not accept the password.` }
      const methods = authMethodsSchema.safeParse(error.details).data?.accepts ?? []
      // The server rejected the answer to an interactive prompt, and will prompt again at the next login.
      // Asking for a password would not help.
      if (
        auth?.kind === 'interactive' ||
        (auth?.kind !== 'auto' && methods.join() === 'keyboard-interactive')
      )
        return null
      return methods.includes('password') || methods.includes('keyboard-interactive')
        ? { ...defaults, kind: 'password', changesLogin: true }
        : null
    }
    case 'host.rootNeeded': {
      const sudoState = sudoDetailsSchema.safeParse(error.details).data?.sudo
      if (sudoState === undefined) return null
      const rejection = sudoState === 'refused' ? 'sudo did not accept the password.' : null
      return { ...defaults, kind: 'sudo', hop: SUDO_HOP, rejection }
    }
    default:
      return null
  }
}

interface Hop {
  readonly host: string
  readonly user: string
  readonly auth: SshAuth
}

function hopsOf({ shared }: SetupChoices, machine: SetupMachine): readonly Hop[] {
  const endpoint = machineEndpoint(machine, shared)
  return endpoint.kind === 'ssh' ? [endpoint, ...endpoint.jump] : []
}

function promptTarget(choices: SetupChoices, machine: SetupMachine, hop: number) {
  const target = hopsOf(choices, machine)[hop]
  return {
    machineId: machine.id,
    hop,
    target: target === undefined ? 'this computer' : `${target.user}@${target.host}`,
  }
}

/**
 * Finds all prompts of the same kind as `prompt`, so that the user can enter the secret once for all of them.
 * One-time codes are never grouped, because each server needs its own code.
 */
export const similarPrompts = (
  prompts: readonly SecretPrompt[],
  prompt: SecretPrompt,
): readonly SecretPrompt[] =>
  prompt.kind === 'code' ? [prompt] : prompts.filter((each) => each.kind === prompt.kind)

export interface SecretSubmission {
  /** Updated setup choices for servers that switch to password authentication. Null if no server switches. */
  readonly choices: Partial<SetupChoices> | null
  /** Where to use the secret. If `machineId` is null, it applies to all servers with shared SSH credentials. */
  readonly secrets: readonly { readonly machineId: string | null; readonly hop: number }[]
}

export function toSubmission(
  choices: SetupChoices,
  prompts: readonly SecretPrompt[],
  secret: string,
): SecretSubmission {
  const ids = new Set(prompts.map((each) => each.machineId))
  const sharedLoginMachines = choices.machines.filter(({ way }) => way.kind === 'shared')
  // Replace the shared password only if every server that uses it is in `prompts`. Any other server may still
  // need the old password.
  const isShared = sharedLoginMachines.length > 1 && sharedLoginMachines.every(({ id }) => ids.has(id))
  const loginChanges = prompts.filter((each) => each.changesLogin)
  const secrets = prompts.flatMap((prompt) => {
    if (prompt.changesLogin) return []
    const usesSharedLogin = isShared && sharedLoginMachines.some(({ id }) => id === prompt.machineId)
    return [{ machineId: usesSharedLogin ? null : prompt.machineId, hop: prompt.hop }]
  })
  const seen = new Set<string>()
  return {
    choices: loginChanges.length === 0 ? null : withPasswords(choices, loginChanges, isShared, secret),
    secrets: secrets.filter(({ machineId, hop }) => {
      const key = `${machineId} ${hop}`
      return !seen.has(key) && seen.add(key)
    }),
  }
}

function withPasswords(
  choices: SetupChoices,
  prompts: readonly SecretPrompt[],
  isShared: boolean,
  secret: string,
): Partial<SetupChoices> {
  const auth: SshAuth = { kind: 'password', password: secret }
  const byId = new Map(prompts.map((each) => [each.machineId, each.hop]))
  const { shared } = choices
  const jumpWith = <H extends { readonly auth: SshAuth }>(jump: readonly H[], hop: number): H[] =>
    jump.map((each, index) => (index + 1 === hop ? { ...each, auth } : each))
  const machines = choices.machines.map((machine): SetupMachine => {
    const hop = byId.get(machine.id)
    if (hop === undefined || (isShared && machine.way.kind === 'shared')) return machine
    const endpoint = machineEndpoint(machine, shared)
    if (endpoint.kind !== 'ssh') return machine
    const updatedEndpoint =
      hop === 0 ? { ...endpoint, auth } : { ...endpoint, jump: jumpWith(endpoint.jump, hop) }
    return { id: machine.id, way: { kind: 'own', endpoint: updatedEndpoint } }
  })
  const [hop = 0] = choices.machines.flatMap(({ id, way }) =>
    way.kind === 'shared' ? (byId.get(id) ?? []) : [],
  )
  return isShared
    ? { machines, shared: hop === 0 ? { ...shared, auth } : { ...shared, jump: jumpWith(shared.jump, hop) } }
    : { machines }
}
