import classes from './DialogForm.module.css'

/** Props for inputs that hold names, paths or other text that should not be spell-checked or autocompleted. */
export const plainText = { autoComplete: 'off', spellCheck: false } as const

export const monoText = { ...plainText, classNames: { input: classes.mono ?? '' } } as const
