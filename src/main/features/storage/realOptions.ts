// Options as the engine gets them: the password that the screen never had comes from the profile it is kept with.
import { AppError } from '../../../shared/errors.ts'
import { passwordPlace } from '../../../shared/storage/shareOptions.ts'
import { passwordOption } from '../../../shared/storage/volumeOptions.ts'
import type { ActionTools } from '../../core/actions/tools.ts'

/** Errors: `input.invalid` at `options` where a masked password has no kept one to go in its place. */
export function realOptions(
  {
    options,
    profile,
  }: { readonly options: Readonly<Record<string, string>>; readonly profile?: string | undefined },
  tools: Pick<ActionTools, 'sharePassword'>,
): Readonly<Record<string, string>> {
  const mask = passwordOption(passwordPlace)
  const given = options['o'] ?? ''
  if (!given.split(',').includes(mask)) return options
  const password = profile === undefined ? null : tools.sharePassword(profile)
  if (password === null) {
    throw new AppError('input.invalid', 'The password of this share is not kept here.', {
      field: 'options',
      hint: 'Enter it again.',
    })
  }
  const o = given
    .split(',')
    .map((part) => (part === mask ? passwordOption(password) : part))
    .join(',')
  return { ...options, o }
}
