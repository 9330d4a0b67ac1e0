// Adds the user's public key to nodes. It only appends to authorized_keys, so it cannot lock anyone out.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { consequence, formatList, pluralize } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { ADD_KEY_SCRIPT } from '#core/hosts/authorizedKeys.ts'
import type { Host } from '#core/hosts/host.ts'
import { expandPath } from '#core/platform/paths.ts'
import { parseHostKey } from '#core/ssh/hostKeys.ts'
import { getNode } from '#core/state/read/nodes.ts'

type InstallAction = ActionOf<'cluster.installSshKey'>

const NODE_TIMEOUT_MS = 90_000

/**
 * Derives the public key from the private key if possible. The `.pub` file is only a fallback, because it may
 * belong to an older key.
 */
async function readKeyLine({ keyFile, passphrase }: InstallAction, homeDir: string): Promise<string> {
  // A static import would load ssh2 at startup.
  const { openPrivateKey, readPublicKey } = await import('#core/ssh/privateKey.ts')
  const path = expandPath(keyFile, homeDir)
  const blob = await openPrivateKey(path, passphrase ?? null, 0).then(
    (key) => key.getPublicSSH(),
    async (error: unknown) => {
      // Fall back to the `.pub` file. Logging in can still work if an SSH agent holds the private key.
      const publicKey = passphrase === undefined ? await readPublicKey(path) : null
      if (publicKey === null) throw error
      return publicKey
    },
  )
  const { type, base64 } = parseHostKey(blob)
  return `${type} ${base64}\n`
}

/** Returns true if the key was installed, or false if logging in with it already worked. */
async function installKey(
  host: Host,
  action: InstallAction,
  keyLine: string,
  signal: AbortSignal,
): Promise<boolean> {
  const logIn = async (): Promise<void> => {
    if (host.testLogin === undefined)
      throw new AppError('host.noShell', `Swarmdeck does not connect to ${host.address} over SSH.`)
    await host.testLogin({ kind: 'key', path: action.keyFile, passphrase: action.passphrase }, signal)
  }
  const shell = await host.shell(signal)
  try {
    await logIn()
    return false
  } catch (error) {
    // Installing the key helps only if the server rejected it. Rethrow other errors, such as a missing
    // passphrase.
    if (!(error instanceof AppError) || error.code !== 'ssh.authFailed') throw error
  }
  await shell.runOrThrow(ADD_KEY_SCRIPT, { signal, input: keyLine })
  await logIn().catch((cause: unknown) => {
    signal.throwIfAborted()
    throw new AppError(
      'host.commandFailed',
      `The key is in ~/.ssh/authorized_keys on ${host.address}, but logging in with the key failed. ${errorMessage(cause)}`,
      {
        hint: 'Do not turn off password login yet. Check PubkeyAuthentication and AuthorizedKeysFile in sshd_config, and run: chmod go-w ~ ~/.ssh ~/.ssh/authorized_keys',
        cause,
      },
    )
  })
  return true
}

async function findNodes(
  { nodes }: InstallAction,
  { engine, tools, signal }: ActionContext,
): Promise<SwarmNode[]> {
  const state = await tools.clusterState(signal)
  const found = new Map<string, SwarmNode>()
  for (const reference of nodes) {
    const node = state.nodes.get(reference) ?? (await getNode(engine, reference, signal))
    found.set(node.id, node)
  }
  return [...found.values()]
}

export const createSshKeyActions = (homeDir: string) => ({
  'cluster.installSshKey': defineAction<'cluster.installSshKey'>({
    // The preview does not read the key, because users without the admin role can request previews.
    preview: async (action, context) => ({
      title: `Install your SSH key on ${formatList((await findNodes(action, context)).map(({ hostname }) => hostname))}?`,
      consequences: [
        consequence(
          'busy',
          `The public key for ${action.keyFile} will be added to ~/.ssh/authorized_keys.`,
          'The key will be added to the account that Swarmdeck uses for SSH, then verified with a test login.',
        ),
        consequence(
          'ok',
          'Passwords and existing keys will keep working.',
          'Swarmdeck will keep using its current credentials. Switch each connection to the new key before you turn off password login.',
        ),
      ],
      confirm: 'Install key',
      note: 'To undo, remove the authorized_keys line that ends in added-by-swarmdeck.',
    }),
    run: async (action, context) => {
      const nodes = await findNodes(action, context)
      const keyLine = await readKeyLine(action, homeDir)
      let verified = 0
      const steps = nodes.map(({ id, hostname }): Step => ({
        title: `Install the key on ${hostname}`,
        needs: [],
        async *run(_tools, signal) {
          yield { detail: `Logging in to ${hostname}` }
          const deadline = withTimeout(signal, NODE_TIMEOUT_MS)
          const host = await context.tools.nodeHost(id, deadline)
          const wasAdded = await installKey(host, action, keyLine, deadline)
          verified += 1
          return { state: wasAdded ? 'done' : 'skipped', detail: `Logged in to ${host.address} with the key` }
        },
      }))
      const summarize = () =>
        `The key works on ${verified} of ${pluralize(nodes.length, 'node')}; password login is unchanged`
      return {
        target: { kind: 'cluster', id: null, name: context.tools.connection.name },
        follow: {
          kind: 'steps',
          run: (tools, signal) =>
            runSteps(steps, { done: summarize, describeState: summarize }, tools, signal),
        },
        warnings: [],
        undo: null,
        action: { ...action, passphrase: undefined },
      }
    },
  }),
})
