// A suffix for table titles, such as `of your stacks`, if the user sees only part of the data. Otherwise null.
import { createContext } from 'react'

export const TableScope = createContext<string | null>(null)
