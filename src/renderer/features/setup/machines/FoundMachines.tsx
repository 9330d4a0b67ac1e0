// Suggests servers from ~/.ssh/config, SSH Docker contexts and the local Docker socket.
import { Checkbox, TextInput } from '@mantine/core'
import { IconSearch } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { FoundPlace } from '../../../../shared/model/connection.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { errorData } from '../../../api/followStream.ts'
import { foundPlacesQuery } from '../../../api/queries.ts'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../../ui/LoadingRows.tsx'
import { Panel } from '../../../ui/Panel.tsx'
import { foundGroups } from '../../welcome/foundGroups.ts'
import { machineKey } from '../machineNames.ts'
import { useSetup } from '../setupContext.ts'
import { addPlaces, wayToPlace, withoutMachine } from './addMachines.ts'
import classes from '../Setup.module.css'

/** Longer lists get a filter field. */
const readable = 8

export function FoundMachines() {
  const { setup, change } = useSetup()
  const found = useQuery(foundPlacesQuery(useClient()))
  const [typed, setTyped] = useState('')
  const places = (found.data ?? []).filter((each) => wayToPlace(each.endpoint) !== null)
  const { machines, shared } = setup.choices
  const taken = new Map(machines.map((each) => [machineKey(each, shared), each.id]))
  const idOf = (place: FoundPlace): string | undefined => {
    const way = wayToPlace(place.endpoint)
    return way === null ? undefined : taken.get(machineKey({ id: 'found', way }, shared))
  }
  return (
    <Panel title="Found on this computer" count={places.length === 0 ? undefined : places.length}>
      {found.isPending && <LoadingRows label="Looking for SSH hosts and Docker contexts" />}
      {found.isError && (
        <ErrorNotice
          error={errorData(found.error)}
          title="This computer could not be searched."
          onRetry={() => void found.refetch()}
        />
      )}
      {found.isSuccess && places.length === 0 && (
        <p className={classes.explanation}>
          No hosts in ~/.ssh/config, SSH Docker contexts or local Docker installation were found.
        </p>
      )}
      {places.length > readable && (
        <TextInput
          aria-label="Filter servers"
          placeholder="Filter"
          leftSection={<IconSearch size={14} stroke={1.6} aria-hidden />}
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
        />
      )}
      <div className={classes.discovered}>
        {foundGroups(places, typed).map((group) => (
          <section key={group.source}>
            <h3>{group.title}</h3>
            {group.places.map((place) => {
              const id = idOf(place)
              return (
                <Checkbox
                  key={`${place.name} ${place.address}`}
                  label={place.name}
                  description={place.address}
                  checked={id !== undefined}
                  disabled={id !== undefined && setup.inside.includes(id)}
                  onChange={() =>
                    change(({ choices }) =>
                      id === undefined ? addPlaces(choices, [place]).choices : withoutMachine(choices, id),
                    )
                  }
                />
              )
            })}
          </section>
        ))}
      </div>
    </Panel>
  )
}
