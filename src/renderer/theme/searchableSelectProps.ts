// Props for a `Select` that may have thousands of options. It is searchable and lists the first 100 matches.
export const searchableSelectProps = {
  searchable: true,
  limit: 100,
  nothingFoundMessage: 'Nothing matches',
} as const
