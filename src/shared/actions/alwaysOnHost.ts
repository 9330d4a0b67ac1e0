import { z } from 'zod'
import { describeAction, labelsFor } from './describeAction.ts'

/**
 * Adds the cluster to the always-on host, which is a server that runs Swarmdeck as a service. Also transfers
 * the cluster's automation rules to that host.
 */
export const moveToHost = describeAction(
  z.object({
    kind: z.literal('alwaysOn.move'),
    /**
     * Whether the always-on host takes over the heartbeat, a regular request to an external uptime monitor.
     * If false, this computer keeps sending the heartbeat.
     */
    heartbeat: z.boolean().default(true),
    /** If true, only resumes an interrupted transfer of rules. */
    resume: z.boolean().default(false),
  }),
  {
    role: 'admin',
    isShared: true,
    verb: () => 'Move the rules of',
    labels: ({ resume }) =>
      labelsFor('cluster')(
        'always-on host',
        resume ? 'Finishing the move to the always-on host' : 'Moving to the always-on host',
        resume ? 'finish the move' : 'move the cluster and its rules',
      ),
    commands: () => [],
  },
)

/** Gives the always-on host this computer's SSH access to a node. */
export const authorizeHost = describeAction(
  z.object({ kind: z.literal('alwaysOn.authorize'), node: z.string().min(1).max(255) }),
  {
    role: 'admin',
    isShared: true,
    verb: () => 'Give access to',
    labels: ({ node }) =>
      labelsFor('node')(node, `Giving the always-on host access to ${node}`, 'authorize the always-on host'),
    commands: () => [],
  },
)

/** Removes the swarm's record of its always-on host. */
export const unmarkHost = describeAction(z.object({ kind: z.literal('alwaysOn.unmark') }), {
  role: 'admin',
  verb: () => 'Forget the',
  labels: () =>
    labelsFor('cluster')(
      'always-on host',
      'Forgetting the always-on host',
      'remove its record from the swarm',
    ),
  commands: () => [],
})

export const alwaysOnHostDescriptions = [moveToHost, authorizeHost, unmarkHost] as const
