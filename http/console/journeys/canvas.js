
// The diagram is an ordinary scrolling element with links. This script adds zooming, dragging and a search for nodes.
const canvas = $('.canvas')
const zoomStep = 1.25, minZoom = 0.05, maxZoom = 2
const dragThreshold = 4 // in pixels; a shorter movement is a click

// The zoom factor is the ratio of the SVG's size to that of its viewBox.
const currentZoom = (svg) => svg.width.baseVal.value / svg.viewBox.baseVal.width
const fittingZoom = ({ viewBox: { baseVal: whole } }) => {
  const { paddingTop, paddingBottom } = getComputedStyle(canvas) // the space for the buttons that float over the diagram
  return Math.min(1, (canvas.offsetWidth - 2) / whole.width, (canvas.offsetHeight - parseFloat(paddingTop) - parseFloat(paddingBottom) - 2) / whole.height)
}
const centerOf = (element) => {
  const { x, y, width, height } = element.getBoundingClientRect()
  return { clientX: x + width / 2, clientY: y + height / 2 }
}

// zoomTo scales the diagram, and keeps the given point of the window over the same part of it.
function zoomTo (zoom, { clientX, clientY } = centerOf(canvas)) {
  const svg = canvas.firstElementChild, before = svg.getBoundingClientRect()
  const scale = Math.min(Math.max(zoom, Math.min(minZoom, fittingZoom(svg))), maxZoom)
  svg.setAttribute('width', svg.viewBox.baseVal.width * scale)
  svg.setAttribute('height', svg.viewBox.baseVal.height * scale)
  const after = svg.getBoundingClientRect(), ratio = after.width / before.width
  canvas.scrollBy(after.x + (clientX - before.x) * ratio - clientX, after.y + (clientY - before.y) * ratio - clientY)
}

// zoomByKey runs the command of a key or a zoom button, and reports whether there is one.
function zoomByKey (key) {
  const svg = canvas.firstElementChild, zoom = currentZoom(svg)
  const target = { '+': zoom * zoomStep, '=': zoom * zoomStep, '-': zoom / zoomStep, 0: fittingZoom(svg), 1: 1 }[key]
  if (target) zoomTo(target)
  return Boolean(target)
}

// showStart scrolls to the selected node, the end of a login's path, or the start. It does not zoom out, because the
// smallest text has only 11 px.
function showStart () {
  const part = $('.node.selected') ?? [...canvas.querySelectorAll('.node.on-path')].at(-1) ?? $('.diagram .start')
  const from = centerOf(canvas), to = centerOf(part)
  canvas.scrollBy(to.clientX - from.clientX, to.clientY - from.clientY)
}

// enableDragging scrolls the diagram with the mouse. Touch screens do that by themselves.
function enableDragging () {
  let last = null
  canvas.addEventListener('dragstart', (event) => event.preventDefault())
  canvas.addEventListener('pointerdown', (event) => {
    last = event.pointerType === 'mouse' && event.button === 0 && !event.target.matches('.handle') ? event : null
  })
  canvas.addEventListener('pointermove', (event) => {
    if (!last || event.buttons !== 1) return
    const dx = last.clientX - event.clientX, dy = last.clientY - event.clientY
    if (!canvas.hasPointerCapture(event.pointerId) && Math.hypot(dx, dy) < dragThreshold) return
    canvas.setPointerCapture(event.pointerId) // also keeps the drag from ending in a click on a node
    canvas.classList.add('moving')
    canvas.scrollBy(dx, dy)
    last = event
  })
  canvas.addEventListener('lostpointercapture', () => canvas.classList.remove('moving'))
  addEventListener('pointerup', () => { last = null })
  canvas.classList.add('movable')
}

// isShortcut reports whether a key was pressed by itself, and not in a form field.
const isShortcut = (event) => !event.ctrlKey && !event.metaKey && !event.altKey && !event.target.matches('input, select, textarea')

// enableNodeSearch suggests the names of the nodes in a search field, and selects the node that is entered.
function enableNodeSearch (field) {
  const listLinks = () => [...canvas.querySelectorAll('a[id^=node-]')]
  const nameOf = (link) => link.querySelector('title').textContent
  field.hidden = false
  field.addEventListener('focus', () => $('#node-names').replaceChildren(...listLinks().map((link) => new Option(nameOf(link)))))
  field.addEventListener('change', () => {
    const text = field.value.trim().toLowerCase(), links = listLinks()
    const found = links.find((link) => nameOf(link).toLowerCase() === text) ?? links.find((link) => nameOf(link).toLowerCase().includes(text))
    if (!text || !found) return
    field.value = ''
    found.dispatchEvent(new MouseEvent('click', { bubbles: true, cancelable: true }))
  })
  addEventListener('keydown', (event) => {
    if (event.key !== '/' || !isShortcut(event) || !event.target.closest('.workspace')) return
    event.preventDefault()
    field.focus()
  })
}

if (canvas) {
  $('.zoom').hidden = false
  showStart()
  enableDragging()
  canvas.addEventListener('wheel', (event) => {
    if (!event.ctrlKey && !event.metaKey) return // a pinch on a touchpad also sets ctrlKey
    event.preventDefault()
    zoomTo(currentZoom(canvas.firstElementChild) * 2 ** (-event.deltaY / 300), event)
  }, { passive: false })
  $('.stage').addEventListener('keydown', (event) => {
    if (isShortcut(event) && zoomByKey(event.key)) event.preventDefault()
  })
  $('.zoom').addEventListener('click', ({ target }) => zoomByKey(target.dataset.key))
  if ($('#node-search')) enableNodeSearch($('#node-search'))
}
