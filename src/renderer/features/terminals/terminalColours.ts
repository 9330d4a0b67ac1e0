// Maps the theme's color roles to an xterm theme.
import type { ITheme } from '@xterm/xterm'
import { roles, type Role } from '../../theme/roles.ts'

/** @param isSearching xterm selects the current match, which must stay visible while the search field has focus */
export function terminalColours(scheme: 'light' | 'dark', isSearching = false): ITheme {
  const of = (role: Role): string => roles[role][scheme]
  const isDark = scheme === 'dark'
  const colours = {
    red: of('bad'),
    green: of('ok'),
    yellow: of('warn'),
    blue: of('busy'),
    magenta: of('hold'),
    cyan: of('accent-text'),
  }
  return {
    background: of('sunken'),
    foreground: of('text'),
    cursor: of('accent'),
    cursorAccent: of('sunken'),
    selectionBackground: isDark ? '#2C6B67' : '#B4DFDB',
    selectionInactiveBackground: of(isSearching ? 'mark-now' : 'line-strong'),
    scrollbarSliderBackground: of('line'),
    scrollbarSliderHoverBackground: of('line-strong'),
    scrollbarSliderActiveBackground: of('line-strong'),
    overviewRulerBorder: of('sunken'),
    black: isDark ? of('line-strong') : of('text'),
    white: isDark ? of('text') : of('text2'),
    brightBlack: of('text3'),
    brightWhite: of('text'),
    ...colours,
    brightRed: colours.red,
    brightGreen: colours.green,
    brightYellow: colours.yellow,
    brightBlue: colours.blue,
    brightMagenta: colours.magenta,
    brightCyan: of('accent'),
  }
}
