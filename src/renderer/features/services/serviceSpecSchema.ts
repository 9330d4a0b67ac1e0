// Parses a service spec for the settings view. Missing or malformed fields are skipped without an error.
// Field names match ServiceSpec in the Docker Engine API.
import { z } from 'zod'

const maybe = <S extends z.ZodType>(schema: S) => schema.nullish().catch(undefined)
const text = maybe(z.string())
const count = maybe(z.number())
const flag = maybe(z.boolean())
const texts = maybe(z.array(z.string()))
const labels = maybe(z.record(z.string(), z.string()))
const reference = z.object({ File: maybe(z.object({ Name: text })), SecretName: text, ConfigName: text })

const containerSpec = z.object({
  Image: text,
  Labels: labels,
  Args: texts,
  Env: texts,
  Groups: texts,
  Hosts: texts,
  Mounts: maybe(z.array(z.object({ Type: text, Source: text, Target: text, ReadOnly: flag }))),
  Secrets: maybe(z.array(reference)),
  Configs: maybe(z.array(reference)),
  CapabilityAdd: texts,
  CapabilityDrop: texts,
  Sysctls: labels,
  Healthcheck: maybe(z.object({ Test: texts })),
})

/** The response of `GET /services/{id}`. Parsing never throws: an unexpected response becomes `{}`. */
export const serviceSpecRecord = z
  .object({
    Spec: maybe(
      z.object({
        Name: text,
        Labels: labels,
        TaskTemplate: maybe(
          z.object({
            ContainerSpec: maybe(containerSpec),
            Resources: maybe(z.object({ Limits: maybe(z.object({ MemoryBytes: count })) })),
            Placement: maybe(
              z.object({
                Constraints: texts,
                Preferences: maybe(
                  z.array(z.object({ Spread: maybe(z.object({ SpreadDescriptor: text })) })),
                ),
              }),
            ),
            Networks: maybe(z.array(z.object({ Target: text, Aliases: texts }))),
            LogDriver: maybe(z.object({ Name: text, Options: labels })),
            ForceUpdate: count,
          }),
        ),
      }),
    ),
    Endpoint: maybe(
      z.object({
        Ports: maybe(
          z.array(z.object({ Protocol: text, TargetPort: count, PublishedPort: count, PublishMode: text })),
        ),
        VirtualIPs: maybe(z.array(z.object({ NetworkID: text, Addr: text }))),
      }),
    ),
  })
  .catch({})

export type ServiceSpecRecord = z.output<typeof serviceSpecRecord>
