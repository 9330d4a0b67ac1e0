// The fields that give a project's services their domains.
import { Button, Group, NumberInput, Select, Stack, TextInput } from '@mantine/core'
import { isTraefik, readProxySettings } from '../../../../shared/network/proxyService.ts'
import { useCluster } from '../../../api/clusterHooks.ts'
import { monoText } from '../../../ui/form/inputProps.ts'
import type { FieldErrors } from '../../../ui/form/validation.ts'
import { DnsStatus } from '../../apps/new/DomainPanel.tsx'
import { splitDomains, type DomainRow, type DomainValues } from '../../stackDrafts/domainValues.ts'

interface DomainFieldsProps {
  /** The services' names in the file. */
  readonly services: readonly string[]
  readonly values: DomainValues
  readonly errors: FieldErrors
  readonly onChange: (values: DomainValues) => void
}

export function DomainFields({ services, values, errors, onChange }: DomainFieldsProps) {
  const cluster = useCluster()
  const traefik = cluster.services.find(({ image }) => isTraefik(image))
  const manager = cluster.nodes.find(({ id }) => id === cluster.info?.nodeId)?.hostname
  const entry = (traefik === undefined ? manager : readProxySettings(traefik.labels)?.node) ?? null
  const { rows } = values
  const unused = services.filter((name) => rows.every(({ service }) => service !== name))
  const hasDomain = rows.some(({ text }) => text.trim() !== '')
  const setRows = (next: readonly DomainRow[]) => onChange({ ...values, rows: next })
  return (
    <Stack gap="sm">
      {rows.map((row, index) => {
        const change = (changes: Partial<DomainRow>) => setRows(rows.with(index, { ...row, ...changes }))
        return (
          <Stack key={index} gap={6} role="group" aria-label={`Address of ${row.service}`}>
            <Group gap="xs" align="flex-start" wrap="nowrap">
              <TextInput
                {...monoText}
                label="Domain"
                placeholder="shop.example.com"
                value={row.text}
                onChange={(event) => change({ text: event.currentTarget.value })}
                error={errors[`domains.${row.service}.domains`]}
                flex={1}
                data-autofocus={index === 0 || undefined}
              />
              <Select
                label="Service"
                data={[row.service, ...unused]}
                value={row.service}
                onChange={(service) => change({ service: service ?? row.service, port: '' })}
                allowDeselect={false}
                w={130}
              />
              <NumberInput
                label="Port"
                placeholder="auto"
                value={row.port}
                onChange={(port) => change({ port })}
                min={1}
                max={65_535}
                allowDecimal={false}
                hideControls
                w={70}
              />
            </Group>
            {[...new Set(splitDomains(row.text))].map((domain, position) => (
              <DnsStatus key={position} domain={domain} entry={entry} />
            ))}
          </Stack>
        )
      })}
      {hasDomain && traefik === undefined && (
        <TextInput
          label="Email for Let’s Encrypt"
          type="email"
          placeholder="ops@example.com"
          value={values.email}
          onChange={(event) => onChange({ ...values, email: event.currentTarget.value })}
          error={errors['email']}
          autoComplete="off"
        />
      )}
      {hasDomain && unused[0] !== undefined && (
        <Group>
          <Button
            variant="subtle"
            size="compact-sm"
            onClick={() => setRows([...rows, { service: unused[0] ?? '', text: '', port: '' }])}
          >
            Add another service
          </Button>
        </Group>
      )}
    </Stack>
  )
}
