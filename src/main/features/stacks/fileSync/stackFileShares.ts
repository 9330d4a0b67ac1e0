// Edits the `driver_opts` of a stack's volumes after their shares have moved.
import { isMap, isScalar, type YAMLMap } from 'yaml'
import { mountOption } from '#shared/storage/shareOptions.ts'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'
import type { YamlFile } from '#shared/yaml/yamlFile.ts'
import type { StackFileRelocation } from '#core/actions/actionTools.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import { assertNoVariable, fileUnchangedError, inlineValue } from './stackFileChange.ts'

/** An edit throws AppError `stack.fileUnchanged` if it would replace a variable or affect another volume. */
export const listShareEdits = (
  volumes: ComposeFile['volumes'],
  stack: string,
  { options }: StackFileRelocation,
) =>
  Object.entries(volumes).flatMap(([key, volume]) => {
    const current = volume.driver_opts ?? {}
    const changed = Object.entries(options.get(engineName(stack, key, volume)) ?? {}).filter(
      ([name, value]) => current[name] !== value,
    )
    if (current['device'] === undefined || changed.length === 0) return []
    const apply = (declaration: YAMLMap, file: YamlFile): void => {
      const written = inlineValue(file, declaration, 'driver_opts')
      for (const [name, value] of changed) {
        const node = isMap(written) && !written.anchor ? inlineValue(file, written, name) : null
        if (!isScalar(node) || node.anchor)
          throw fileUnchangedError(
            `Swarmdeck cannot change the volume ${key} in the stack file automatically.`,
          )
        // Replacing only the address preserves a variable that holds the password.
        const [from, to] = [
          `addr=${mountOption(current, 'addr')}`,
          `addr=${mountOption({ o: value }, 'addr')}`,
        ]
        if (String(node.value).includes(from) && current[name]?.replace(from, to) === value) {
          node.value = String(node.value).replace(from, to)
          continue
        }
        assertNoVariable(`the option ${name} of ${key}`, node)
        if (extractPasswords({ [name]: value }).some((each) => !extractPasswords(current).includes(each)))
          throw fileUnchangedError(`The new password of ${key} will not be written to the file.`)
        node.value = value.replaceAll('$', '$$$$')
      }
    }
    return { key, apply }
  })
