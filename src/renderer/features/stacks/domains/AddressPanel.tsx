// Lets a new project get its domains with its first deploy.
import { useDebouncedValue } from '@mantine/hooks'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import type { StackCheck } from '#shared/model/swarm/stack.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { toDomainOptions, TYPING_DELAY_MS, type DomainValues } from '../../stackDrafts/domainValues.ts'
import { DomainFields } from './DomainFields.tsx'

interface AddressPanelProps {
  readonly services: StackCheck['services']
  readonly values: DomainValues | undefined
  readonly onChange: (values: DomainValues) => void
}

export function AddressPanel({ services, values, onChange }: AddressPanelProps) {
  const [settled] = useDebouncedValue(values, TYPING_DELAY_MS)
  const names = listSites(services.filter(({ runsOnce }) => !runsOnce))
  if (names[0] === undefined) return null
  return (
    <Panel title="Address" count="optional">
      <DomainFields
        services={names}
        values={values ?? { rows: [{ service: names[0], text: '', port: '' }], email: '' }}
        errors={(settled === values && values && toDomainOptions(values).errors) || {}}
        onChange={onChange}
      />
    </Panel>
  )
}

type Candidate = {
  readonly name: string
  readonly image: string
  readonly ports?: readonly unknown[] | undefined
}

/** Returns the names, with the likeliest website first. */
export function listSites(services: readonly Candidate[]): string[] {
  const rank = ({ image, ports = [] }: Candidate) =>
    isDatabaseImage({ image, labels: {} }) ? -1 : Math.min(ports.length, 1)
  return services.toSorted((a, b) => rank(b) - rank(a)).map(({ name }) => name)
}
