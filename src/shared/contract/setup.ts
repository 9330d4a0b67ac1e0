// A setup connects to servers over SSH. It then either creates and verifies a new swarm, or adds the servers
// to an existing swarm.
import { z } from 'zod'
import { rejectMultilineSudoPassword, SUDO_HOP } from '../model/connection.ts'
import { operation } from '../state/operation.ts'
import { setup, setupChoices, setupSummary } from '../model/setup/setup.ts'
import { command, query, stream } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

const byId = z.object({ id: z.string().min(1) })
/**
 * The setup wizard uses the SSH keys of the OS user that runs Swarmdeck, and it can connect to any server.
 * Only admins may therefore use it.
 */
const admin = { role: 'admin', clusters: 'all' } as const

/** The schema's defaults are removed, so that an omitted field keeps its current value. */
const changedChoices = setupChoices
  .extend({
    verifyImage: setupChoices.shape.verifyImage.unwrap(),
    repairs: setupChoices.shape.repairs.unwrap(),
  })
  .partial()

export const setupContract = {
  list: query(z.void(), z.array(setupSummary), {
    clusters: 'none',
    show: (all, { role, clusters }) => (role === 'admin' && clusters === null ? all : []),
    stacks: stackIndependent,
  }),
  /**
   * Creates a draft. With `connectionId`, the draft adds servers to that swarm. Otherwise, `withServerOf` can name a
   * connection whose server is listed first.
   */
  create: command(
    z.object({ connectionId: z.string().min(1).optional(), withServerOf: z.string().min(1).optional() }),
    setup,
    admin,
  ),
  get: query(byId, setup, admin),
  /** Updates the given choices. Fails with `setup.running` while a run is in progress. */
  change: command(byId.extend({ choices: changedChoices }), setup, admin),
  /** Deletes a draft or finished setup and its secrets. Changes on the servers are not undone. */
  remove: command(byId, z.void(), admin),
  /** Emits the full setup on every change. */
  watch: stream('latest', byId, setup, admin),
  /**
   * Starts checking the servers (all by default) and their connectivity. Returns immediately. Use `watch` to
   * get the results.
   */
  check: command(byId.extend({ machineIds: z.array(z.string()).optional() }), z.void(), admin),
  stopChecking: command(byId, z.void(), admin),
  /**
   * Supplies a password or passphrase for one server, or for the shared credentials if `machineId` is null. `hop` is 0
   * for the server itself, 1 and up for its jump hosts, and -1 for its sudo password.
   */
  provideSecret: command(
    byId
      .extend({
        machineId: z.string().nullable(),
        hop: z.number().int().min(SUDO_HOP).default(0),
        secret: z.string().min(1, 'Enter the password or passphrase.'),
      })
      .superRefine(rejectMultilineSudoPassword),
    z.void(),
    admin,
  ),
  /**
   * Applies the selected fixes, creates or joins the swarm, and verifies the swarm. Calling it again resumes
   * an interrupted setup. Use the returned operation to track or cancel the setup. `without` lists servers to
   * remove from the setup and the swarm, for example because they failed.
   * Throws AppError `setup.notReady` if the setup cannot run yet.
   */
  run: command(byId.extend({ without: z.array(z.string()).optional() }), operation, admin),
  /** Removes the setup's servers from the swarm. If the setup created the swarm, this dissolves it. */
  undo: command(byId, operation, admin),
  /** The unlock key, if this setup created the swarm with autolock. Otherwise empty. */
  unlockKey: query(byId, z.object({ key: z.string() }), admin),
}
