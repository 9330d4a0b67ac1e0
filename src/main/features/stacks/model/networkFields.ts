import type { Json } from '#core/compose/buildDeployRequests.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'

export const subnetsOf = (body: Json): string[] =>
  listOf(getPath(body, 'IPAM', 'Config')).map((each) => textOf(getPath(each, 'Subnet')))

/** Converts the body of POST /networks/create to name-value pairs that use the Compose file's key names. */
export function networkFields(body: Json): Array<readonly [string, string]> {
  const subnets = subnetsOf(body)
  return [
    ['driver', textOf(body['Driver']) || 'overlay'],
    ...(body['Internal'] === true ? ([['internal', 'true']] as const) : []),
    ...(body['Attachable'] === true ? ([['attachable', 'true']] as const) : []),
    ...(subnets.length === 0 ? [] : ([['ipam.subnets', subnets.join(', ')]] as const)),
    ...Object.entries(recordOf(body['Options'])).map(
      ([key, value]) => [`driver_opts.${key}`, String(value)] as const,
    ),
  ]
}
