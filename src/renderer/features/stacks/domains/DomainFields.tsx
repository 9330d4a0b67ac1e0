// The fields that give a project's services their addresses.
import { Button, Divider, Group, NumberInput, Select, Stack, TextInput } from '@mantine/core'
import { isTraefik, readProxySettings } from '#shared/network/proxyService.ts'
import { useCluster } from '#api/clusterHooks.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { AddressFields } from '../../addresses/AddressFields.tsx'
import { splitDomains } from '../../addresses/addressValues.ts'
import { DnsStatus } from '../../apps/new/DomainPanel.tsx'
import type { DomainRow, DomainValues } from '../../stackDrafts/domainValues.ts'

interface DomainFieldsProps {
  /** The services' names in the file. */
  readonly services: readonly string[]
  readonly values: DomainValues
  /** The addresses that the services have now. */
  readonly saved?: readonly DomainRow[]
  readonly errors: FieldErrors
  readonly onChange: (values: DomainValues) => void
}

export function DomainFields({ services, values, saved = [], errors, onChange }: DomainFieldsProps) {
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
        const known = [...saved, ...rows.slice(0, index)].flatMap(({ text }) => splitDomains(text))
        const newDomains = splitDomains(row.text).filter((domain) => !known.includes(domain))
        return (
          <div key={index} role="group" aria-label={`Address of ${row.service}`}>
            {index > 0 && <Divider mb="sm" />}
            <AddressFields
              values={row}
              onChange={change}
              getError={(field) => errors[`domains.${row.service}.${field}`]}
              savedUser={saved.find(({ service }) => service === row.service)?.user}
              hasFocus={index === 0}
              target={
                <Group gap="xs" align="flex-start" wrap="nowrap">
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
              }
            >
              {newDomains.map((domain, position) => (
                <DnsStatus key={position} domain={domain} entry={entry} />
              ))}
            </AddressFields>
          </div>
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
