// Builds an xterm theme from the colors of the app's theme.
import type { ITheme } from '@xterm/xterm'
import { roles, type Role } from '../../theme/colorRoles.ts'

/**
 * @param isSearching true while the search field is open. xterm marks the current match by selecting it, so
 * the selection must stay visible while the focus is in the search field.
 */
export function getTerminalTheme(scheme: 'light' | 'dark', isSearching = false): ITheme {
  const color = (role: Role): string => roles[role][scheme]
  const isDark = scheme === 'dark'
  const colors = {
    red: color('bad'),
    green: color('ok'),
    yellow: color('warn'),
    blue: color('busy'),
    magenta: color('hold'),
    cyan: color('accent-text'),
  }
  return {
    background: color('sunken'),
    foreground: color('text'),
    cursor: color('accent'),
    cursorAccent: color('sunken'),
    selectionBackground: isDark ? '#2C6B67' : '#B4DFDB',
    selectionInactiveBackground: color(isSearching ? 'mark-now' : 'line-strong'),
    scrollbarSliderBackground: color('line'),
    scrollbarSliderHoverBackground: color('line-strong'),
    scrollbarSliderActiveBackground: color('line-strong'),
    overviewRulerBorder: color('sunken'),
    black: isDark ? color('line-strong') : color('text'),
    white: isDark ? color('text') : color('text2'),
    brightBlack: color('text3'),
    brightWhite: color('text'),
    ...colors,
    brightRed: colors.red,
    brightGreen: colors.green,
    brightYellow: colors.yellow,
    brightBlue: colors.blue,
    brightMagenta: colors.magenta,
    brightCyan: color('accent'),
  }
}
