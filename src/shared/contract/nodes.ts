// Read access to nodes, and management of the direct connection to each node.
import { z } from 'zod'
import { nodeFailure } from '../state/nodeFailure.ts'
import { swarmNode } from '../model/swarm/node.ts'
import { task } from '../model/swarm/task.ts'
import { onConnection } from './cluster.ts'
import { endpoint, sshHop } from '../model/connection.ts'
import { everyMinutes, networkState } from '../model/setup/networkTest.ts'
import { nodeDisk, nodeConnectionInfo, nodeMachine } from '../model/nodeConnection.ts'
import { command, query, stream } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

const node = onConnection.extend({ node: z.string().min(1) })
/**
 * Some methods use the SSH keys of the OS account that runs Swarmdeck. Only admins may call these methods,
 * because the keys may also give access to servers outside this cluster.
 */
const admin = { role: 'admin', clusters: 'all' } as const

export const nodesContract = {
  list: query(onConnection, z.array(swarmNode), { stacks: stackIndependent }),
  get: query(node, swarmNode),
  /** The raw Docker object. */
  inspect: query(node, z.unknown()),
  /** All of the node's tasks in Docker's history, including stopped ones, newest first. */
  tasks: query(node, z.array(task)),
  /** Simulates a failure of the node, based on the live state. */
  failure: query(node, nodeFailure),
  /**
   * Reads host details directly from the node. Throws a connection error or a `nodeLink.*` error if the node
   * is unreachable.
   */
  machine: query(node, nodeMachine),
  /**
   * Returns Docker's disk usage. Volumes are measured file by file, which can take minutes. Throws the same
   * errors as `nodes.machine`.
   */
  disk: query(node, nodeDisk),
  /** The result of the last connectivity test between nodes. Does not run a new test. */
  network: query(onConnection, networkState),
  watchNetwork: stream('latest', onConnection, networkState),
  /** Tests all swarm ports between all nodes now, and returns the result. */
  testNetwork: command(onConnection, networkState),
  /** Sets the interval for automatic tests. 0 turns them off. */
  setNetworkInterval: command(onConnection.extend({ minutes: everyMinutes }), z.void()),
  /** The command that lets the nodes through ufw on a server that is about to join. */
  ufwCommand: query(onConnection, z.string()),
  /** Emits the state of all node connections on every change. Does not test the connections. */
  watchLinks: stream('latest', onConnection, z.array(nodeConnectionInfo)),
  /**
   * Finds and saves a working connection method for `node`, or for all nodes by default. Set `ask` if a user
   * is present to respond to SSH login prompts. Without `ask`, a prompt fails the login.
   */
  testLink: command(
    onConnection.extend({ node: z.string().min(1).optional(), ask: z.boolean().optional() }),
    z.array(nodeConnectionInfo),
  ),
  /** Responds to the SSH login prompts of a node in the `asking` state. Pass `answers: null` to cancel. */
  answerLink: command(node.extend({ askId: z.string(), answers: z.array(z.string()).nullable() }), z.void()),
  /** Sets a custom endpoint for the node. It is saved only if a test confirms that it reaches this node. */
  setLink: command(node.extend({ endpoint }), nodeConnectionInfo, admin),
  /**
   * Sets the node's SSH credentials. Tries a direct connection first, and then uses the connected manager as
   * a jump host. The settings are saved only if the connection reaches this node. If the password or
   * passphrase is omitted, the saved one for the account is used.
   */
  setLogin: command(node.extend({ login: sshHop }), nodeConnectionInfo, admin),
  /**
   * Removes the node's custom connection settings, so that the default connection methods are tried again.
   */
  clearLink: command(node, nodeConnectionInfo, admin),
}
