// The certificates that the user added to Swarmdeck's Traefik. Docker never returns a secret's value, so a label
// describes each version of a certificate's secret.
import { z } from 'zod'
import type { SwarmObject } from '../model/swarm/secretOrConfig.ts'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'

export const CERTIFICATE_LABEL = 'swarmdeck.proxy.certificate'

const description = z.object({ names: z.array(z.string()), validTo: z.string() })

export const toCertificateLabel = (certificate: { names: readonly string[]; validTo: Date } | null): string =>
  JSON.stringify(certificate, Object.keys(description.shape))

/** A certificate has no `details` if it was rotated to another kind of value. */
export const listOwnCertificates = (secrets: readonly SwarmObject[], serviceId: string) =>
  secrets.flatMap((secret) => {
    const target = secret.users.find((user) => user.serviceId === serviceId)?.target
    const label = secret.labels[CERTIFICATE_LABEL]
    if (target === undefined || label === undefined) return []
    return { secret, target, details: parseJsonLabel(description, label) }
  })
