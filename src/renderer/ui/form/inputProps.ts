import classes from '../DialogForm.module.css'

/** For names, paths and other input that is not prose. */
export const plainText = { autoComplete: 'off', spellCheck: false } as const

export const monoText = { ...plainText, classNames: { input: classes.mono ?? '' } } as const
