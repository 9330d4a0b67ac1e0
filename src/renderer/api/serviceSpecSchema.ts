// Parses a service spec for the settings view. Missing or malformed fields are skipped without an error.
// Field names match ServiceSpec in the Docker Engine API.
import { z } from 'zod'

const lenient = <S extends z.ZodType>(schema: S) => schema.nullish().catch(undefined)
const text = lenient(z.string())
const count = lenient(z.number())
const flag = lenient(z.boolean())
const texts = lenient(z.array(z.string()))
const labels = lenient(z.record(z.string(), z.string()))
const reference = z.object({ File: lenient(z.object({ Name: text })), SecretName: text, ConfigName: text })
const volumeOptions = lenient(z.object({ DriverConfig: lenient(z.object({ Options: labels })) }))

const containerSpec = z.object({
  Image: text,
  Labels: labels,
  Args: texts,
  Env: texts,
  Groups: texts,
  Hosts: texts,
  Mounts: lenient(
    z.array(
      z.object({ Type: text, Source: text, Target: text, ReadOnly: flag, VolumeOptions: volumeOptions }),
    ),
  ),
  Secrets: lenient(z.array(reference)),
  Configs: lenient(z.array(reference)),
  CapabilityAdd: texts,
  CapabilityDrop: texts,
  Sysctls: labels,
  Healthcheck: lenient(z.object({ Test: texts })),
})

/** The response of `GET /services/{id}`. Parsing never throws: an unexpected response becomes `{}`. */
export const serviceSpecRecord = z
  .object({
    Spec: lenient(
      z.object({
        Name: text,
        Labels: labels,
        TaskTemplate: lenient(
          z.object({
            ContainerSpec: lenient(containerSpec),
            Resources: lenient(z.object({ Limits: lenient(z.object({ MemoryBytes: count })) })),
            Placement: lenient(
              z.object({
                Constraints: texts,
                Preferences: lenient(
                  z.array(z.object({ Spread: lenient(z.object({ SpreadDescriptor: text })) })),
                ),
              }),
            ),
            Networks: lenient(z.array(z.object({ Target: text, Aliases: texts }))),
            LogDriver: lenient(z.object({ Name: text, Options: labels })),
            ForceUpdate: count,
          }),
        ),
      }),
    ),
    Endpoint: lenient(
      z.object({
        Ports: lenient(
          z.array(z.object({ Protocol: text, TargetPort: count, PublishedPort: count, PublishMode: text })),
        ),
        VirtualIPs: lenient(z.array(z.object({ NetworkID: text, Addr: text }))),
      }),
    ),
  })
  .catch({})

export type ServiceSpecRecord = z.output<typeof serviceSpecRecord>
