// The input for a new swarm's name. A valid name is saved as the user types.
import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { connectionName } from '#shared/model/connection.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { useSetup } from './setupContext.ts'

export function SwarmNameInput() {
  const { setup, change } = useSetup()
  const { list } = useConnections()
  const [nameInput, setNameInput] = useState(setup.choices.name)
  const validateName = (text: string): string | null => {
    const parsed = connectionName.safeParse(text)
    if (!parsed.success) return parsed.error.issues[0]?.message ?? 'Give the swarm a name.'
    const isTaken = (list ?? []).some(
      ({ connection }) =>
        connection.id !== setup.connectionId && connection.name.toLowerCase() === parsed.data.toLowerCase(),
    )
    return isTaken ? `A cluster named ${parsed.data} already exists.` : null
  }
  const serverError = setup.notReady?.field === 'choices.name' ? setup.notReady.message : null
  return (
    <TextInput
      label="Name"
      value={nameInput}
      error={validateName(nameInput) ?? serverError}
      disabled={setup.state === 'running'}
      onChange={(event) => {
        const text = event.currentTarget.value
        setNameInput(text)
        if (validateName(text) === null) change({ name: text.trim() })
      }}
      autoComplete="off"
      spellCheck={false}
    />
  )
}
