import { Button, Group } from '@mantine/core'
import type { FileChoices, PlanFinding } from '#shared/model/swarm/stack.ts'

type Props = NonNullable<PlanFinding['conflicts']> & { readonly onChoose: (choices: FileChoices) => void }

/** Settles the files that both the project and the app have changed. */
export function FileConflictButtons({ paths, canReplace, onChoose }: Props) {
  const choose = (choice: FileChoices[string]) => () =>
    onChoose(Object.fromEntries(paths.map((path) => [path, choice])))
  return (
    <Group gap="xs" mt="xs">
      <Button variant="default" size="xs" onClick={choose('keep')}>
        Keep the volume’s version
      </Button>
      {canReplace && (
        <Button variant="default" size="xs" onClick={choose('replace')}>
          Use the project’s version
        </Button>
      )}
    </Group>
  )
}
