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
