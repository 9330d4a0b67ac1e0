// Parses a task's placement requirements, and the generic resources of nodes and tasks.
import { z } from 'zod'
import type { TaskNeeds } from '#shared/model/swarm/service.ts'
import { list, text, numberOrZero } from '../../docker/fieldSchemas.ts'

/**
 * Adds up the generic resources of each kind. A named resource, such as a GPU with a UUID, counts as one
 * unit.
 */
export const genericResources = list(
  z.object({
    DiscreteResourceSpec: z.object({ Kind: text, Value: numberOrZero }).nullish(),
    NamedResourceSpec: z.object({ Kind: text }).nullish(),
  }),
).transform((resources) => {
  const amounts = new Map<string, number>()
  for (const { DiscreteResourceSpec: discrete, NamedResourceSpec: named } of resources) {
    const kind = discrete?.Kind ?? named?.Kind ?? ''
    amounts.set(kind, (amounts.get(kind) ?? 0) + (discrete?.Value ?? 1))
  }
  return Object.fromEntries(amounts)
})

/** Parses a TaskTemplate. A missing template has no requirements. */
export const requirementsRecord = z
  .object({
    ContainerSpec: z
      .object({
        Mounts: list(
          z.object({
            Type: text,
            VolumeOptions: z.object({ DriverConfig: z.object({ Name: text }).nullish() }).nullish(),
          }),
        ),
      })
      .nullish(),
    Resources: z
      .object({
        Reservations: z
          .object({ NanoCPUs: numberOrZero, MemoryBytes: numberOrZero, GenericResources: genericResources })
          .nullish(),
      })
      .nullish(),
    Placement: z
      .object({ MaxReplicas: numberOrZero, Platforms: list(z.object({ Architecture: text, OS: text })) })
      .nullish(),
    LogDriver: z.object({ Name: text }).nullish(),
  })
  .nullish()
  .transform((template): TaskNeeds => {
    const reserved = template?.Resources?.Reservations
    const volumeDrivers = (template?.ContainerSpec?.Mounts ?? [])
      .filter(({ Type: type }) => type === 'volume')
      .map(({ VolumeOptions: options }) => options?.DriverConfig?.Name ?? '')
      .filter((driver) => driver !== '' && driver !== 'local')
    const log = template?.LogDriver?.Name ?? ''
    return {
      nanoCpus: reserved?.NanoCPUs ?? 0,
      memoryBytes: reserved?.MemoryBytes ?? 0,
      generic: reserved?.GenericResources ?? {},
      maxPerNode: template?.Placement?.MaxReplicas ?? 0,
      // Remove duplicates. Platforms that differ only in CPU variant are the same to Swarm's scheduler.
      platforms: [
        ...new Set((template?.Placement?.Platforms ?? []).map((each) => `${each.OS}/${each.Architecture}`)),
      ],
      plugins: [
        ...volumeDrivers.map((name) => ({ type: 'Volume' as const, name })),
        ...(log === '' || log === 'none' ? [] : [{ type: 'Log' as const, name: log }]),
      ],
    }
  })
