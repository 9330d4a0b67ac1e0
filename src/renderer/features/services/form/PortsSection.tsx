// The form section for published ports. Ingress mode publishes a port on all nodes. Host mode publishes it only
// on the nodes that run a task.
import { NumberInput, Select } from '@mantine/core'
import { AddButton } from '#ui/AddButton.tsx'
import { FieldList } from './FieldRow.tsx'
import { useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { formatListItem } from './formatListItem.ts'
import { RemoveButton } from './RemoveButton.tsx'
import { SettingRows } from './SettingRows.tsx'
import classes from './ServiceForm.module.css'

export function PortsSection({ form }: SectionProps) {
  const { ports } = form.values
  const { isNew } = useFormPage()
  return (
    <FormSection
      title="Ports"
      fields={['ports', 'endpointMode']}
      summary={ports.length === 0 ? 'none published' : <code>{ports.map(formatListItem).join(', ')}</code>}
      isOpen={isNew}
    >
      <FieldList label="Ports" path="ports">
        {ports.map((_, index) => (
          <div key={index} className={classes.item} role="group" aria-label={`Port ${index + 1}`}>
            <NumberInput
              label="Published"
              placeholder="automatic"
              hideControls
              clampBehavior="none"
              w={110}
              {...form.getInputProps(`ports.${index}.published`)}
            />
            <NumberInput
              label="Container port"
              hideControls
              clampBehavior="none"
              w={110}
              {...form.getInputProps(`ports.${index}.target`)}
            />
            <Select
              label="Protocol"
              w={90}
              allowDeselect={false}
              data={['tcp', 'udp', 'sctp']}
              {...form.getInputProps(`ports.${index}.protocol`)}
            />
            <Select
              label="Mode"
              w={210}
              allowDeselect={false}
              data={[
                { value: 'ingress', label: 'Ingress: on every node' },
                { value: 'host', label: 'Host: where the task runs' },
              ]}
              {...form.getInputProps(`ports.${index}.mode`)}
            />
            <RemoveButton
              noun="port"
              position={index + 1}
              onClick={() => form.removeListItem('ports', index)}
            />
          </div>
        ))}
        <AddButton
          onAdd={() =>
            form.insertListItem('ports', { published: '', target: '', protocol: 'tcp', mode: 'ingress' })
          }
        >
          Add port
        </AddButton>
      </FieldList>
      <SettingRows form={form} section="endpoint" />
    </FormSection>
  )
}
