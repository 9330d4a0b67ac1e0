// Creates a swarm on the connected engine: the address it tells the others, and what cannot be changed later.
import { Autocomplete, Button, Collapse, NumberInput, Switch, TextInput } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { useState } from 'react'
import type { ActionInput } from '../../../../shared/actions/index.ts'
import type { Connection } from '../../../../shared/model/connection.ts'
import type { Availability } from '../../../../shared/model/node.ts'
import type { Operation } from '../../../../shared/model/operation.ts'
import { useFormState } from '../../../ui/form/useFormState.ts'
import type { Validated } from '../../../ui/form/validation.ts'
import type { DialogControl } from '../../../ui/openDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { validateAction } from '../../actions/validateAction.ts'
import { NewKey } from '../UnlockKeyDialog.tsx'
import { AvailabilitySelect } from './AvailabilitySelect.tsx'
import classes from './Recovery.module.css'
import { useAddresses } from './useAddresses.ts'

export interface InitDialogProps {
  readonly connection: Connection
  readonly control: DialogControl
}

export function InitDialog({ connection, control }: InitDialogProps) {
  const { own, offered } = useAddresses(connection)
  const [isOpen, { toggle }] = useDisclosure(false)
  const [operation, setOperation] = useState<Operation | null>(null)
  const form = useFormState({
    initial: emptyInit,
    suggested: { advertiseAddr: offered },
    validate: readInit,
    quietIfEmpty: ['advertiseAddr'],
  })
  if (operation !== null) {
    return <NewKey connectionId={connection.id} operation={operation} control={control} />
  }
  return (
    <DraftActionForm
      connectionId={connection.id}
      action={form.data ?? placeholder}
      onTitle={control.setTitle}
      onClose={control.close}
      // With autolock, the new unlock key must be shown first.
      onAccepted={([accepted]) =>
        form.values.autolock && accepted !== undefined ? setOperation(accepted) : control.close()
      }
      confirm="Create swarm"
      provisional="Create a swarm"
      isReady={form.isValid}
    >
      <Autocomplete
        label="Address that the other nodes reach it at"
        description="Every node must reach it there: one of its own addresses, or the name of an interface."
        placeholder="10.0.0.11"
        data={[...own]}
        // It has the focus first, with an address in it: a list would cover what stands below.
        openOnFocus={false}
        {...form.field('advertiseAddr')}
        classNames={{ input: classes.mono ?? '' }}
        data-autofocus
      />
      <Switch label="Autolock: managers wait for a key after a restart" {...form.checkbox('autolock')} />
      <div>
        <Button variant="subtle" size="xs" aria-expanded={isOpen} onClick={toggle}>
          {isOpen ? 'Fewer options' : 'More options'}
        </Button>
      </div>
      <Collapse expanded={isOpen}>
        <div className={classes.form}>
          <div className={classes.two}>
            <TextInput
              label="Default address pools"
              description="Fixed from then on. Overlay networks are cut from them."
              placeholder="10.0.0.0/8"
              {...form.text('pools')}
              error={form.errors['defaultAddrPool']}
              classNames={{ input: classes.mono ?? '' }}
            />
            <NumberInput
              label="Bits of each subnet"
              description="Fixed from then on. 24 leaves 254 addresses."
              placeholder="24"
              {...form.field('subnetSize')}
              clampBehavior="none"
            />
            <NumberInput
              label="Data path port"
              description="UDP, fixed from then on."
              placeholder="4789"
              {...form.field('dataPathPort')}
              clampBehavior="none"
            />
            <TextInput
              label="Address for the data path"
              description="Empty: the same as above."
              {...form.text('dataPathAddr')}
              classNames={{ input: classes.mono ?? '' }}
            />
            <TextInput
              label="Listens on"
              description="Where this manager waits for the others."
              {...form.text('listenAddr')}
              classNames={{ input: classes.mono ?? '' }}
            />
            <AvailabilitySelect {...form.field('availability')} />
          </div>
        </div>
      </Collapse>
    </DraftActionForm>
  )
}

/** Never asked about nor run: the form waits while a field is wrong. */
const placeholder: ActionInput = { kind: 'swarm.init', advertiseAddr: '0.0.0.0' }

// The form that creates a swarm: what was typed, what it means, and which field is wrong. Pure.

export interface InitForm {
  readonly advertiseAddr: string
  readonly listenAddr: string
  readonly dataPathAddr: string
  readonly dataPathPort: string | number
  /** Pools parted by commas or spaces. */
  readonly pools: string
  readonly subnetSize: string | number
  readonly autolock: boolean
  readonly availability: Availability
}

export const emptyInit: InitForm = {
  advertiseAddr: '',
  listenAddr: '0.0.0.0:2377',
  dataPathAddr: '',
  dataPathPort: '',
  pools: '',
  subnetSize: '',
  autolock: false,
  availability: 'active',
}

/** Fields left empty are left to the engine. */
export function readInit(form: InitForm): Validated<ActionInput> {
  const pools = form.pools.split(/[\s,]+/).filter((each) => each !== '')
  const odd = pools.find((each) => !/^[0-9a-f.:]+\/\d{1,3}$/i.test(each))
  const wanted = {
    kind: 'swarm.init',
    advertiseAddr: form.advertiseAddr,
    listenAddr: form.listenAddr.trim() === '' ? '0.0.0.0:2377' : form.listenAddr,
    autolock: form.autolock,
    availability: form.availability,
    ...(form.dataPathAddr.trim() === '' ? {} : { dataPathAddr: form.dataPathAddr }),
    ...(form.dataPathPort === '' ? {} : { dataPathPort: Number(form.dataPathPort) }),
    ...(pools.length === 0 ? {} : { defaultAddrPool: pools }),
    ...(form.subnetSize === '' ? {} : { subnetSize: Number(form.subnetSize) }),
  }
  return validateAction(wanted, { defaultAddrPool: odd && `${odd} is no pool: it reads like 10.0.0.0/8.` })
}
