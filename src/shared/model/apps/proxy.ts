// Settings for Traefik, the reverse proxy that Swarmdeck runs in front of apps.
import { z } from 'zod'

export const domainName = z
  .string()
  .trim()
  .toLowerCase()
  // DNS and Traefik need the `xn--` form of an international name.
  .overwrite((name) =>
    /^[\p{L}\p{M}\d.-]+$/u.test(name) && /\P{ASCII}/u.test(name)
      ? (URL.parse(`http://${name}`)?.hostname ?? name)
      : name,
  )
  .regex(
    /^(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)+)?$/,
    'Enter a domain, such as shop.example.com.',
  )

export const proxySettings = z.object({
  /**
   * The hostname of the manager that runs Traefik and stores its certificates. The DNS records of the apps
   * must point to this manager.
   */
  node: z
    .string()
    .trim()
    .regex(/^[\w.-]+$/, 'Choose a manager.'),
  /** The email address for the Let’s Encrypt account. */
  email: z.email('Enter an email address, such as ops@example.com.').max(254),
  /**
   * Uses the Let’s Encrypt staging environment. Its rate limits are much higher, but browsers reject its
   * certificates.
   */
  staging: z.boolean().default(true),
  /** Redirects HTTP to HTTPS. */
  redirect: z.boolean().default(true),
  /** The base domain for suggested app subdomains. May be empty. */
  domain: domainName.default(''),
})
export type ProxySettings = z.infer<typeof proxySettings>

const dnsChallenge = z
  .object({
    /** The provider's code in Traefik, such as `cloudflare`. */
    provider: z.string().regex(/^[a-z\d][a-z\d-]{0,39}$/, 'Enter the provider’s code, such as cloudflare.'),
    /** The provider's variables, which become Docker secrets. Null keeps the saved value. */
    variables: z.record(z.string(), z.string().trim().max(20_000).nullable()),
  })
  .superRefine(({ provider, variables }, context) => {
    const names = Object.keys(variables)
    const refuse = (message: string) => context.addIssue({ code: 'custom', path: ['variables'], message })
    if (names.length > 20) refuse('Enter at most 20 variables.')
    else if (!names.every((name) => /^[A-Z][A-Z\d_]{0,47}$/.test(name) && !name.endsWith('_FILE')))
      refuse('Enter names such as CF_DNS_API_TOKEN, without _FILE.')
    else if (provider === 'route53' && names.some((name) => /ACCESS_KEY|REGION/.test(name)))
      refuse('Route 53 reads its keys and region from the file in AWS_SHARED_CREDENTIALS.')
  })
export type DnsChallenge = z.infer<typeof dnsChallenge>

/** A deploy takes only `proxySettings`, so that its plan never holds a token. */
export const proxyOptions = proxySettings.extend({
  /** Null selects the HTTP challenge. If omitted, Traefik keeps its challenge. */
  dns: dnsChallenge.nullish(),
})
export type ProxyOptions = z.infer<typeof proxyOptions>

/** Replaces each entered value with `mask`. */
export const maskDnsValues = ({ provider, variables }: DnsChallenge, mask: '' | null): DnsChallenge => ({
  provider,
  variables: Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [name, value === null ? null : mask]),
  ),
})
