// Checks that a planned stack would publish the ports of a Compose project's container.
import { getPath, listOf } from '../../../../shared/util/json.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { DesiredService } from '../../stacks/index.ts'
import { finding } from './finding.ts'
import type { InspectedContainer } from './inspectProject.ts'

export function comparePorts(
  { ports }: InspectedContainer,
  { name, spec }: Pick<DesiredService, 'name' | 'spec'>,
) {
  const targets = listOf(getPath(spec, 'EndpointSpec', 'Ports')).map((each) => getPath(each, 'TargetPort'))
  const dropped = ports.flatMap(({ published, target }) =>
    targets.includes(target) ? [] : String(published),
  )
  if (dropped.length === 0) return []
  const hint = 'If a program on the server, such as a reverse proxy, connects there, publish the port.'
  return [
    finding(
      'warning',
      'plan.projectDiffers',
      `${name} will no longer publish port ${formatList(dropped)}.`,
      hint,
    ),
  ]
}
