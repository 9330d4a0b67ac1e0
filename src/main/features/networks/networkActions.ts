import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { predefinedNetworks, type Network } from '#shared/model/swarm/network.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { validateSubnets } from '#shared/network/networkValidation.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listAttachedServices, inspectNetwork } from '#core/state/read/networkDetails.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { explainOverlayError } from '#core/state/overlayCheck.ts'
import { normalizeNetwork } from '#core/state/records/networkRecord.ts'
import { hasUnsupportedSettings, parseNetworkDetails } from '#core/state/records/networkDetailsRecord.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import {
  removeNetwork as removeDockerNetwork,
  createNetwork as createDockerNetwork,
} from '#core/docker/api/networks.ts'
import { formatList } from '#core/actions/previewText.ts'
import { nameTakenError } from '../secrets/index.ts'

export type CreateNetworkAction = ActionOf<'network.create'>
export type RemoveNetworkAction = ActionOf<'network.remove'>

const createResponse = z.looseObject({ Id: z.string(), Warning: z.string().nullish() })

/**
 * Throws AppError `object.name` if the name is taken. Throws AppError `input.invalid` if a subnet is
 * invalid or overlaps another subnet, or if the action would create a second ingress network.
 */
export function checkNetwork(action: CreateNetworkAction, existing: readonly Network[]): void {
  if (existing.some(({ name }) => name === action.name)) throw nameTakenError('network', action.name)
  const ingressNetwork = existing.find(({ ingress }) => ingress)
  if (action.ingress && ingressNetwork !== undefined)
    throw new AppError(
      'input.invalid',
      `${ingressNetwork.name} is already the ingress network. A swarm can have only one.`,
      {
        field: 'ingress',
      },
    )
  const [problem] = validateSubnets(
    action.subnets,
    existing.filter(({ scope }) => scope === 'swarm'),
    action.driver,
  )
  if (problem !== undefined) throw new AppError('input.invalid', problem.message, { field: problem.field })
}

/** Sends the same request as `docker network create`. Errors from `checkNetwork` and Docker are passed on. */
export async function createNetwork(
  engine: Engine,
  action: CreateNetworkAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  checkNetwork(action, await listNetworks(engine, signal))
  const { name } = action
  const response = createResponse.parse(
    await createDockerNetwork(
      engine,
      {
        Name: name,
        CheckDuplicate: true,
        Driver: action.driver,
        Internal: action.internal,
        Attachable: action.attachable,
        Ingress: action.ingress,
        EnableIPv6: action.subnets.some(({ subnet }) => subnet.includes(':')),
        IPAM: {
          Driver: 'default',
          Options: {},
          Config: action.subnets.map(({ subnet, gateway, ipRange }) => ({
            Subnet: subnet,
            ...(gateway ? { Gateway: gateway } : {}),
            ...(ipRange ? { IPRange: ipRange } : {}),
          })),
        },
        Options: { ...action.options, ...(action.encrypted ? { encrypted: '' } : {}) },
        Labels: action.labels,
      },
      signal,
    ).catch(async (error: unknown) => {
      if (error instanceof AppError && /already exists|name conflicts/i.test(error.message))
        throw nameTakenError('network', name)
      throw await explainOverlayError(engine, error, signal)
    }),
  )
  return {
    target: { kind: 'network', id: response.Id, name },
    follow: { kind: 'nothing', detail: `Created ${name}; nothing is attached yet` },
    warnings: response.Warning ? [response.Warning] : [],
    undo: { kind: 'network.remove', network: name },
    action,
  }
}

export interface NetworkContext {
  readonly network: Network
  readonly services: readonly string[]
  readonly containers: readonly string[]
  /** The action that recreates this network. Null if its settings cannot be reproduced. */
  readonly recreateAction: CreateNetworkAction | null
}

/** Reads a network with its attached services and containers. Throws AppError `engine.notFound` if it does not exist. */
export async function readNetworkContext(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<NetworkContext> {
  const raw = await inspectNetwork(engine, reference, signal)
  const network = normalizeNetwork(raw)
  const { ipam, options, attached } = parseNetworkDetails(raw)
  const services = await listAttachedServices(engine, network, signal)
  const { encrypted, attachable, internal, labels, driver, name } = network
  const userOptions = Object.entries(options).filter(
    ([key]) => key !== 'encrypted' && key !== 'com.docker.network.driver.overlay.vxlanid_list',
  )
  return {
    network,
    services: services.map((each) => each.name),
    containers: attached.filter(({ id }) => /^[0-9a-f]{64}$/.test(id)).map((each) => each.name),
    recreateAction:
      network.scope === 'swarm' && driver === 'overlay' && !hasUnsupportedSettings(raw)
        ? {
            kind: 'network.create',
            name,
            encrypted,
            attachable,
            internal,
            ingress: network.ingress,
            driver,
            labels,
            options: Object.fromEntries(userOptions),
            subnets: ipam.pools.map(({ subnet, gateway, range }) => ({
              subnet,
              ...(gateway === '' ? {} : { gateway }),
              ...(range === '' ? {} : { ipRange: range }),
            })),
          }
        : null,
  }
}

/**
 * Throws AppError `object.inUse` if services or containers are attached, and lists them in the
 * error.
 * Throws AppError `input.invalid` for a predefined Docker network.
 */
export function assertRemovable({ network: { name, ingress }, services, containers }: NetworkContext): void {
  if (predefinedNetworks.has(name) && !ingress) {
    throw new AppError('input.invalid', `${name} is a predefined Docker network and cannot be removed.`, {
      field: 'network',
    })
  }
  if (services.length > 0) {
    const singular = ingress ? 'publishes ports through it' : 'is attached to it'
    const plural = ingress ? 'publish ports through it' : 'are attached to it'
    throw new AppError(
      'object.inUse',
      `${formatList(services, 6)} ${services.length === 1 ? singular : plural}.`,
      {
        hint: 'Detach or remove the services that use the network first.',
        details: { services },
      },
    )
  }
  if (containers.length > 0) {
    throw new AppError(
      'object.inUse',
      `The ${containers.length === 1 ? 'container' : 'containers'} ${formatList(containers, 6)} ${containers.length === 1 ? 'is' : 'are'} attached to ${name}.`,
      { hint: 'First detach each container with “docker network disconnect”.', details: { containers } },
    )
  }
}

/** Throws if `assertRemovable` fails or Docker finds the network in use on any node. */
export async function removeNetwork(
  engine: Engine,
  action: RemoveNetworkAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const context = await readNetworkContext(engine, action.network, signal)
  assertRemovable(context)
  const { id, name } = context.network
  try {
    await removeDockerNetwork(engine, id, signal, { about: `network ${name}` })
  } catch (error) {
    if (error instanceof AppError && /in use|active endpoints/i.test(error.message)) {
      throw new AppError('object.inUse', `${name} is still in use: ${error.message}`, {
        hint: 'A task or container on one of the nodes is still attached. The network’s page lists the containers on all reachable nodes.',
        cause: error,
      })
    }
    throw error
  }
  return {
    target: { kind: 'network', id, name },
    follow: { kind: 'nothing', detail: `Removed ${name}` },
    warnings: [],
    undo: context.recreateAction,
    action: { ...action, network: name },
  }
}
