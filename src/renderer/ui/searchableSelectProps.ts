// Props for a select with up to thousands of options. It is searchable and shows only the first matches.
export const searchableSelectProps = {
  searchable: true,
  limit: 100,
  nothingFoundMessage: 'Nothing matches',
} as const
