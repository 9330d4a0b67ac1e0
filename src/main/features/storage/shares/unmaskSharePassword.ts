// Replaces the masked password in volume options with the password stored for the share profile.
import { AppError } from '#shared/errors.ts'
import { passwordPlaceholder } from '#shared/storage/shareOptions.ts'
import { passwordOption } from '#shared/storage/volumeOptions.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'

/** Throws AppError `input.invalid` if the options contain a masked password but the share has no saved password. */
export function unmaskSharePassword(
  {
    options,
    profile,
  }: { readonly options: Readonly<Record<string, string>>; readonly profile?: string | undefined },
  tools: Pick<ActionTools, 'sharePassword'>,
): Readonly<Record<string, string>> {
  const mask = passwordOption(passwordPlaceholder)
  const mountOptions = options['o'] ?? ''
  if (!mountOptions.split(',').includes(mask)) return options
  const password = profile === undefined ? null : tools.sharePassword(profile)
  if (password === null) {
    throw new AppError('input.invalid', 'No password is saved for this share.', {
      field: 'options',
      hint: 'Enter the password again.',
    })
  }
  const o = mountOptions
    .split(',')
    .map((part) => (part === mask ? passwordOption(password) : part))
    .join(',')
  return { ...options, o }
}
