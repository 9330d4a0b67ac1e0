// A field for a path on the computer that runs Swarmdeck. The desktop app also offers the native file picker.
import { Autocomplete, Button, TextInput, type TextInputProps } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useDesktop, type DesktopClient } from '#api/desktop.ts'
import { errorData } from '#api/keepStreamOpen.ts'

export interface PathInputProps extends Pick<TextInputProps, 'description' | 'error' | 'placeholder'> {
  readonly kind: 'file' | 'folder'
  readonly label: string
  readonly value: string
  readonly onChange: (path: string) => void
  readonly suggestions?: readonly string[]
  readonly classNames?: { readonly input: string }
  readonly autoFocus?: boolean
  readonly 'data-autofocus'?: boolean | undefined
}

/** Returns the native file picker, or null in a browser. */
export function usePathChooser(): DesktopClient['choosePath'] | null {
  return useDesktop()?.client.choosePath ?? null
}

const BUTTON_WIDTH_PX = 76
/** Distinguishes local paths from URLs, which the file picker cannot open. */
const ABSOLUTE_PATH = /^(?:[~/\\]|[a-z]:[/\\])/i

export function PathInput({ kind, onChange, suggestions, error, ...props }: PathInputProps) {
  const { label, value, placeholder } = props
  const choosePath = usePathChooser()
  const browse = useMutation({
    mutationFn: (choose: DesktopClient['choosePath']) =>
      choose({ kind, title: label, defaultPath: startPath(value.trim(), placeholder) }),
    onSuccess: (path) => {
      if (path !== null) onChange(path)
    },
  })
  const change = (path: string): void => {
    if (browse.isError) browse.reset()
    onChange(path)
  }
  const common = {
    ...props,
    error: browse.isError ? errorData(browse.error).message : error,
    autoComplete: 'off',
    spellCheck: false,
    ...(choosePath !== null && {
      rightSectionWidth: BUTTON_WIDTH_PX,
      rightSectionPointerEvents: 'all' as const,
      rightSection: (
        <Button
          size="xs"
          variant="subtle"
          aria-description={label}
          onClick={() => !browse.isPending && browse.mutate(choosePath)}
        >
          Browse…
        </Button>
      ),
    }),
  }
  return suggestions === undefined ? (
    <TextInput {...common} onChange={(event) => change(event.currentTarget.value)} />
  ) : (
    <Autocomplete {...common} data={suggestions} onChange={change} comboboxProps={{ withinPortal: true }} />
  )
}

/**
 * The file picker opens at the path in the field. It falls back to a placeholder such as `~/.ssh`, because
 * hidden folders are hard to reach by browsing.
 */
function startPath(value: string, placeholder = ''): string | undefined {
  if (ABSOLUTE_PATH.test(value)) return value
  return placeholder.startsWith('~/') ? placeholder : undefined
}
