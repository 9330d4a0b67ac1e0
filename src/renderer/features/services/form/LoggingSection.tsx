import { Autocomplete } from '@mantine/core'
import { FieldRow } from './FieldRow.tsx'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { PairRows } from './KeyValueSections.tsx'

const drivers = [
  'json-file',
  'local',
  'journald',
  'syslog',
  'fluentd',
  'gelf',
  'awslogs',
  'gcplogs',
  'splunk',
  'none',
]

export function LoggingSection({ form }: SectionProps) {
  const { logDriver, logOptions } = form.values
  return (
    <FormSection
      title="Logging"
      fields={['logDriver', 'logOptions']}
      summary={logDriver === '' ? 'node default' : <code>{logDriver}</code>}
    >
      <FieldRow label="Driver" path="logDriver">
        {(id) => (
          <Autocomplete
            id={id}
            w={200}
            placeholder="node default"
            data={drivers}
            {...form.getInputProps('logDriver')}
          />
        )}
      </FieldRow>
      {logDriver !== '' && (
        <PairRows
          form={form}
          field="logOptions"
          noun="option"
          placeholder="max-size"
          pairs={logOptions}
          onChange={(pairs) => form.setFieldValue('logOptions', pairs)}
        />
      )}
    </FormSection>
  )
}
