// Creates an overlay network: what it lets through, and where its addresses come from.
import { ActionIcon, Button, Collapse, Switch, TextInput } from '@mantine/core'
import { useDebouncedValue, useDisclosure } from '@mantine/hooks'
import { IconTrash } from '@tabler/icons-react'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Network } from '../../../shared/model/network.ts'
import { subnetFaults } from '../../../shared/network/networkCheck.ts'
import { AddButton } from '../../ui/AddButton.tsx'
import { type KeyValue, KeyValueEditor } from '../../ui/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { readAction } from '../actions/readAction.ts'
import { unasked } from '../actions/unasked.ts'
import { labelsOf, labelErrors } from '../nodes/labelPairs.ts'
import classes from '../secrets/Secrets.module.css'

/** @param present all networks that are there, to see what is taken */
export const openCreateNetwork = (connectionId: string, present: readonly Network[]): void =>
  openDialog(
    'Create network',
    (control) => <CreateNetworkDialog connectionId={connectionId} present={present} control={control} />,
    560,
  )

interface CreateNetworkDialogProps {
  readonly connectionId: string
  readonly present: readonly Network[]
  readonly control: DialogControl
}

export function CreateNetworkDialog({ connectionId, present, control }: CreateNetworkDialogProps) {
  const [form, setForm] = useState<NetworkForm>(emptyNetwork)
  const [isOpen, { toggle }] = useDisclosure(false)
  const change = (part: Partial<NetworkForm>) => setForm((before) => ({ ...before, ...part }))
  const read = useMemo(() => readNetwork(form, present), [form, present])
  const { errors } = read
  const isWhole =
    read.action !== null &&
    Object.keys({ ...labelErrors(form.labels), ...labelErrors(form.options) }).length === 0
  const [settled] = useDebouncedValue(read, 250)
  const action = settled.action ?? unasked
  const actions = useMemo<readonly [ActionInput]>(() => [action], [action])
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={() => {}}
      onClose={control.close}
      confirm="Create network"
      provisional="Create network"
      asked={isWhole}
      settling={isWhole && settled !== read}
    >
      {({ refusal }) => (
        <>
          <TextInput
            label="Name"
            value={form.name}
            onChange={(event) => change({ name: event.currentTarget.value })}
            error={
              form.name === ''
                ? undefined
                : (errors['name'] ?? (refusal?.code === 'object.name' ? refusal.message : undefined))
            }
            classNames={{ input: classes.mono ?? '' }}
            autoComplete="off"
            spellCheck={false}
            data-autofocus
          />
          <Switch
            label="Encrypt what goes between nodes"
            description="Every node must pass IP protocol 50 (ESP). It cannot be changed later."
            checked={form.encrypted}
            onChange={(event) => change({ encrypted: event.currentTarget.checked })}
          />
          <Switch
            label="Let containers that are started by hand join"
            checked={form.attachable}
            onChange={(event) => change({ attachable: event.currentTarget.checked })}
          />
          <Switch
            label="Internal: nothing leads out of it"
            checked={form.internal}
            onChange={(event) => change({ internal: event.currentTarget.checked })}
          />
          {!present.some(({ ingress }) => ingress) && (
            <Switch
              label="Ingress: publish ports through it"
              description="This swarm has no ingress network, so no port is published on every node."
              checked={form.ingress}
              onChange={(event) => change({ ingress: event.currentTarget.checked })}
            />
          )}
          <Subnets form={form} errors={errors} onChange={(subnets) => change({ subnets })} />
          <div>
            <Button variant="subtle" size="xs" aria-expanded={isOpen} onClick={toggle}>
              {isOpen ? 'Fewer options' : 'Driver options and labels'}
            </Button>
          </div>
          <Collapse expanded={isOpen}>
            <div className={classes.form}>
              <KeyValueEditor
                noun="option"
                pairs={form.options}
                onChange={(options) => change({ options })}
                errors={labelErrors(form.options)}
                keyPlaceholder="com.docker.network.driver.mtu"
              />
              <KeyValueEditor
                noun="label"
                pairs={form.labels}
                onChange={(labels) => change({ labels })}
                errors={labelErrors(form.labels)}
              />
            </div>
          </Collapse>
        </>
      )}
    </ActionForm>
  )
}

interface SubnetsProps {
  readonly form: NetworkForm
  readonly errors: Readonly<Record<string, string>>
  readonly onChange: (subnets: readonly SubnetForm[]) => void
}

function Subnets({ form: { subnets }, errors, onChange }: SubnetsProps) {
  const replace = (index: number, part: Partial<SubnetForm>) =>
    onChange(subnets.map((each, at) => (at === index ? { ...each, ...part } : each)))
  return (
    <div className={classes.form} role="group" aria-label="Subnets">
      {subnets.length === 0 && (
        <p className={classes.note}>Without a subnet the swarm picks a free one from its address pools.</p>
      )}
      {subnets.map((each, index) => {
        const field = (name: keyof SubnetForm, label: string, placeholder: string) => (
          <TextInput
            label={index === 0 ? label : undefined}
            aria-label={`${label} ${index + 1}`}
            placeholder={placeholder}
            value={each[name]}
            onChange={(event) => replace(index, { [name]: event.currentTarget.value })}
            // An empty line is not marked before something was typed.
            error={each.subnet === '' && name === 'subnet' ? undefined : errors[`subnets.${index}.${name}`]}
            classNames={{ input: classes.mono ?? '' }}
            autoComplete="off"
            spellCheck={false}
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
              onClick={() => onChange(subnets.filter((_, at) => at !== index))}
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

// The form that creates a network: what was typed, what it means, and which field is wrong. Pure.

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

interface ReadNetwork {
  /** null while a field is wrong. */
  readonly action: ActionInput | null
  /** By field, as in `name` and `subnets.0.gateway`. */
  readonly errors: Readonly<Record<string, string>>
}

/** @param present all networks that are there */
function readNetwork(form: NetworkForm, present: readonly Network[]): ReadNetwork {
  const subnets = form.subnets
    .map(({ subnet, gateway, ipRange }) => ({
      subnet: subnet.trim(),
      ...(gateway.trim() === '' ? {} : { gateway: gateway.trim() }),
      ...(ipRange.trim() === '' ? {} : { ipRange: ipRange.trim() }),
    }))
    .filter(({ subnet, ...rest }) => subnet !== '' || Object.keys(rest).length > 0)
  const faults = subnetFaults(
    subnets,
    present.filter(({ scope }) => scope === 'swarm'),
  )
  const read = readAction({
    kind: 'network.create',
    name: form.name,
    encrypted: form.encrypted,
    attachable: form.attachable,
    internal: form.internal,
    ingress: form.ingress,
    subnets,
    options: labelsOf(form.options.filter(({ key }) => key.trim() !== '')),
    labels: labelsOf(form.labels),
  })
  const errors: Record<string, string> = {
    ...('errors' in read ? read.errors : {}),
    ...(present.some(({ name }) => name === form.name.trim())
      ? { name: `There is a network named ${form.name.trim()} already.` }
      : {}),
    ...Object.fromEntries(faults.toReversed().map(({ field, message }) => [field, message])),
  }
  return { action: 'action' in read && Object.keys(errors).length === 0 ? read.action : null, errors }
}
