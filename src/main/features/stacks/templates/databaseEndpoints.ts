import { parseDocument } from 'yaml'
import { setDnsrr } from '#shared/compose/setDnsrr.ts'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'

/**
 * Gives unpublished databases `dnsrr`, because a virtual IP drops connections that are idle for 15 minutes.
 * An update keeps the mode in `previousCompose`, because running clients may have cached the virtual IP.
 */
export function withDatabaseDnsrr(source: StackSource, previousCompose: string | undefined): StackSource {
  const previous = previousCompose === undefined ? null : parseDocument(previousCompose)
  const databases = (loadStack(source).file?.services ?? [])
    .filter(
      ({ image, ports, deploy }) =>
        isDatabaseImage({ image, labels: {} }) && !ports?.length && !deploy?.endpoint_mode,
    )
    .map(({ name }) => name)
    .filter(
      (key) => previous === null || previous.getIn(['services', key, 'deploy', 'endpoint_mode']) === 'dnsrr',
    )
  return setDnsrr(source, databases) ?? source
}
