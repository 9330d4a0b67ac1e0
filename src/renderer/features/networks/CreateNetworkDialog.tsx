import { ActionIcon, Button, Collapse, Switch, TextInput } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { IconTrash } from '@tabler/icons-react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import { validateSubnets } from '#shared/network/networkValidation.ts'
import { AddButton } from '#ui/AddButton.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { FieldErrors, Validated } from '#ui/form/validation.ts'
import { type KeyValue, KeyValueEditor } from '#ui/form/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import typography from '#ui/typography.module.css'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { labelsOf, labelErrors } from '../labels/labelPairs.ts'
import classes from '../secrets/Secrets.module.css'

/** @param existing the current networks, which are checked for conflicting names and subnets */
export const openCreateNetwork = (connectionId: string, existing: readonly Network[]): void =>
  openDialog(
    'Create network',
    (control) => <CreateNetworkDialog connectionId={connectionId} existing={existing} control={control} />,
    560,
  )

interface CreateNetworkDialogProps {
  readonly connectionId: string
  readonly existing: readonly Network[]
  readonly control: DialogControl
}

export function CreateNetworkDialog({ connectionId, existing, control }: CreateNetworkDialogProps) {
  const [isOpen, { toggle }] = useDisclosure(false)
  const form = useFormState({
    initial: emptyNetwork,
    validate: (values) => validateNetwork(values, existing),
  })
  const { values, errors } = form
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={form.data}
      onClose={control.close}
      confirm="Create network"
      isReady={Object.keys({ ...labelErrors(values.labels), ...labelErrors(values.options) }).length === 0}
    >
      {({ refusal }) => (
        <>
          <TextInput
            label="Name"
            {...form.text('name')}
            error={
              values.name === ''
                ? undefined
                : (errors['name'] ?? (refusal?.code === 'object.name' ? refusal.message : undefined))
            }
            {...monoText}
            data-autofocus
          />
          <Switch
            label="Encrypt traffic between nodes"
            description="Every node must allow IP protocol 50 (ESP). This setting cannot be changed later."
            {...form.checkbox('encrypted')}
          />
          <Switch label="Allow standalone containers to attach" {...form.checkbox('attachable')} />
          <Switch label="Internal: block external access" {...form.checkbox('internal')} />
          {!existing.some(({ ingress }) => ingress) && (
            <Switch
              label="Ingress: use this network for published ports"
              description="The ingress network makes published ports available on every node. This swarm does not have one."
              {...form.checkbox('ingress')}
            />
          )}
          <Subnets form={values} errors={errors} onChange={(subnets) => form.set({ subnets })} />
          <div>
            <Button variant="subtle" size="xs" aria-expanded={isOpen} onClick={toggle}>
              {isOpen ? 'Fewer options' : 'Driver options and labels'}
            </Button>
          </div>
          <Collapse expanded={isOpen}>
            <div className={classes.form}>
              <KeyValueEditor
                noun="option"
                pairs={values.options}
                onChange={(options) => form.set({ options })}
                errors={labelErrors(values.options)}
                keyPlaceholder="com.docker.network.driver.mtu"
              />
              <KeyValueEditor
                noun="label"
                pairs={values.labels}
                onChange={(labels) => form.set({ labels })}
                errors={labelErrors(values.labels)}
              />
            </div>
          </Collapse>
        </>
      )}
    </DraftActionForm>
  )
}

interface SubnetsProps {
  readonly form: NetworkForm
  readonly errors: FieldErrors
  readonly onChange: (subnets: readonly SubnetForm[]) => void
}

function Subnets({ form: { subnets }, errors, onChange }: SubnetsProps) {
  const replace = (index: number, patch: Partial<SubnetForm>) =>
    onChange(subnets.map((each, position) => (position === index ? { ...each, ...patch } : each)))
  return (
    <div className={classes.form} role="group" aria-label="Subnets">
      {subnets.length === 0 && (
        <p className={typography.note}>
          If you do not add a subnet, Docker picks an unused subnet from its address pools.
        </p>
      )}
      {subnets.map((each, index) => {
        const field = (name: keyof SubnetForm, label: string, placeholder: string) => (
          <TextInput
            label={index === 0 ? label : undefined}
            aria-label={`${label} ${index + 1}`}
            placeholder={placeholder}
            value={each[name]}
            onChange={(event) => replace(index, { [name]: event.currentTarget.value })}
            // Do not flag a row that is still empty.
            error={each.subnet === '' && name === 'subnet' ? undefined : errors[`subnets.${index}.${name}`]}
            {...monoText}
          />
        )
        return (
          <div key={index} className={classes.three}>
            {field('subnet', 'Subnet', '10.20.0.0/24')}
            {field('gateway', 'Gateway', '10.20.0.1')}
            {field('ipRange', 'Range', '10.20.0.0/28')}
            <ActionIcon
              aria-label={`Remove subnet ${index + 1}`}
              mt={index === 0 ? 20 : 0}
              onClick={() => onChange(subnets.filter((_, position) => position !== index))}
            >
              <IconTrash size={16} stroke={1.6} aria-hidden />
            </ActionIcon>
          </div>
        )
      })}
      <div>
        <AddButton size="xs" onAdd={() => onChange([...subnets, emptySubnet])}>
          Add subnet
        </AddButton>
      </div>
    </div>
  )
}

interface SubnetForm {
  readonly subnet: string
  readonly gateway: string
  readonly ipRange: string
}

interface NetworkForm {
  readonly name: string
  readonly encrypted: boolean
  readonly attachable: boolean
  readonly internal: boolean
  readonly ingress: boolean
  readonly subnets: readonly SubnetForm[]
  readonly options: readonly KeyValue[]
  readonly labels: readonly KeyValue[]
}

const emptyNetwork: NetworkForm = {
  name: '',
  encrypted: false,
  attachable: false,
  internal: false,
  ingress: false,
  subnets: [],
  options: [],
  labels: [],
}
const emptySubnet: SubnetForm = { subnet: '', gateway: '', ipRange: '' }

function validateNetwork(values: NetworkForm, existing: readonly Network[]): Validated<ActionInput> {
  const subnets = values.subnets
    .map(({ subnet, gateway, ipRange }) => ({
      subnet: subnet.trim(),
      ...(gateway.trim() === '' ? {} : { gateway: gateway.trim() }),
      ...(ipRange.trim() === '' ? {} : { ipRange: ipRange.trim() }),
    }))
    .filter(({ subnet, ...rest }) => subnet !== '' || Object.keys(rest).length > 0)
  const problems = validateSubnets(
    subnets,
    existing.filter(({ scope }) => scope === 'swarm'),
    'overlay',
  )
  const action = {
    ...values,
    kind: 'network.create',
    subnets,
    options: labelsOf(values.options.filter(({ key }) => key.trim() !== '')),
    labels: labelsOf(values.labels),
  }
  const name = values.name.trim()
  return validateAction(action, {
    name: existing.some((network) => network.name === name) && `A network named ${name} already exists.`,
    ...Object.fromEntries(problems.toReversed().map(({ field, message }) => [field, message])),
  })
}
