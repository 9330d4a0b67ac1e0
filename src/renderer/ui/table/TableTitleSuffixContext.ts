// Text to append to table titles when the user can see only part of the data, such as `of your stacks`.
// The value is null if the user can see everything.
import { createContext } from 'react'

export const TableTitleSuffixContext = createContext<string | null>(null)
