// Actions that fix security problems found by the exposure review.
import { z } from 'zod'
import { shellLine } from '../text/shellQuote.ts'
import { describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

export const installSshKey = describeAction(
  z.object({
    kind: z.literal('cluster.installSshKey'),
    nodes: z.array(reference).min(1).max(10_000),
    /** One of the key pairs in `~/.ssh` on the computer that runs Swarmdeck. */
    keyFile: z
      .string()
      .regex(/^~\/\.ssh\/[^/\\]{1,255}$/, 'Choose a key in ~/.ssh, such as ~/.ssh/id_ed25519.'),
    passphrase: z.string().max(1024).optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Install an SSH key on',
    labels: ({ keyFile }) =>
      labelsFor('cluster')('cluster', 'Installing the SSH key', `install the SSH key ${keyFile}`),
    commands: ({ keyFile }) => [`ssh-copy-id -i ~/${shellLine([keyFile.slice(2)])} USER@NODE`],
    withoutSecrets: (action) => (action.passphrase === undefined ? action : { ...action, passphrase: '…' }),
  },
)

export const exposureDescriptions = [installSshKey] as const
