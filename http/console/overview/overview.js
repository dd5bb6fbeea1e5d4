// In full screen, switch to the wall display layout and keep the screen awake.
const fullscreen = matchMedia('(display-mode: fullscreen)')
const updateWallMode = () => {
  const on = fullscreen.matches || Boolean(document.fullscreenElement)
  if (root.classList.toggle('wall', on && innerWidth >= 1000)) scrollTo(0, 0)
  if (on && !document.hidden) navigator.wakeLock?.request('screen').catch(() => {})
}
fullscreen.onchange = document.onfullscreenchange = updateWallMode
document.addEventListener('visibilitychange', updateWallMode)
updateWallMode()
root.classList.toggle('can-fullscreen', document.fullscreenEnabled)
addEventListener('click', ({ target }) => target.matches('[data-wall]') && root.requestFullscreen())
