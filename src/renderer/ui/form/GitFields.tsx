// Form fields for a Git repository, ref and path.
import { TextInput } from '@mantine/core'
import classes from './GitFields.module.css'

export interface GitLocation {
  readonly url: string
  readonly ref: string
  readonly path: string
}

export interface GitFieldsProps {
  readonly autoFocus?: boolean
  readonly value: GitLocation
  readonly onChange: (change: Partial<GitLocation>) => void
}

export function GitFields({ autoFocus, value, onChange }: GitFieldsProps) {
  const plain = { autoComplete: 'off', spellCheck: false } as const
  return (
    <>
      <TextInput
        {...plain}
        autoFocus={autoFocus}
        label="Repository"
        description="A URL or path. It is cloned with the SSH keys and Git credentials of the computer that runs Swarmdeck."
        placeholder="https://github.com/example/shop.git"
        value={value.url}
        onChange={(event) => onChange({ url: event.currentTarget.value })}
      />
      <div className={classes.pair}>
        <TextInput
          {...plain}
          label="Branch, tag or commit"
          placeholder="default branch"
          value={value.ref}
          onChange={(event) => onChange({ ref: event.currentTarget.value })}
        />
        <TextInput
          {...plain}
          label="Path in the repository"
          placeholder="repository root"
          value={value.path}
          onChange={(event) => onChange({ path: event.currentTarget.value })}
        />
      </div>
    </>
  )
}
