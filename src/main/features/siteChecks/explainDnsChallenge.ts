// Explains a failed DNS challenge. A provider's error may repeat its token, which Swarmdeck cannot recognize because
// it never reads the secret. The error therefore only selects a sentence, and is never quoted.

/** Matches the errors that include the provider's own text. */
const PROVIDER_ERROR = /error presenting token|ACME client (?!get directory)/

/**
 * @param error from `parseTraefikError`. Other errors than those of the challenge are returned as they are.
 * @param provider undefined if Traefik is not known to use the DNS challenge
 */
export function explainDnsChallenge(error: string | null, provider: string | undefined): string | null {
  if (error === null || provider === undefined) return error
  if (/unrecognized DNS provider/.test(error))
    return `Traefik has no DNS provider named ${provider}. Correct the name in Traefik’s settings.`
  if (/some credentials information are missing/.test(error))
    return `Traefik lacks a variable of the DNS provider ${provider}. Traefik’s logs name the variable.`
  if (!PROVIDER_ERROR.test(error))
    return /time limit exceeded/.test(error)
      ? 'Traefik could not see the DNS record that it created. If your network has its own DNS server, give Traefik a public one with the option dnsChallenge.resolvers.'
      : error
  const reason = error.split(PROVIDER_ERROR).slice(1).join()
  if (
    /\b40[13]\b|unauthori[sz]ed|forbidden|denied|authenticat|invalid[^:]*(?:token|key|header)/i.test(reason)
  )
    return `The DNS provider ${provider} rejected the token. In Traefik’s settings, enter one that may edit this domain’s records.`
  if (/dial tcp|i\/o timeout/.test(reason))
    return `Traefik cannot reach the DNS provider ${provider}. Allow outgoing connections from its node.`
  return /(?:find|found)[^:]* zone|zone[^:]* not (?:be )?found/i.test(reason)
    ? `The DNS provider ${provider} has no zone for this domain, or the token has no access to it.`
    : `The DNS provider ${provider} did not create the record. Check the token in Traefik’s settings. Traefik’s logs have the provider’s response.`
}
