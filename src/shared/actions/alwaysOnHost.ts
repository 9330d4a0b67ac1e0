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
