// Adds a copy button to each code block. The pages are readable without it.
if (navigator.clipboard) {
  for (const block of document.querySelectorAll('main pre')) {
    const frame = document.createElement('div'), button = document.createElement('button');
    frame.className = 'code';
    button.type = 'button';
    button.textContent = 'Copy';
    button.addEventListener('click', async () => {
      await navigator.clipboard.writeText(block.textContent.trimEnd());
      button.textContent = 'Copied';
      setTimeout(() => { button.textContent = 'Copy'; }, 1500);
    });
    block.replaceWith(frame);
    frame.append(block, button);
  }
}
// Shows the page's entry in a navigation that is longer than the window.
const list = document.querySelector('header'), current = list.querySelector('[aria-current]');
if (current) list.scrollTop = current.offsetTop - list.clientHeight / 2;
// Lets a phone show each row of a wide table as a block, so that no column is out of sight.
for (const table of document.querySelectorAll('table')) {
  if (table.scrollWidth <= table.clientWidth) continue;
  for (const cell of table.querySelectorAll('td')) {
    const label = table.rows[0].cells[cell.cellIndex].textContent;
    if (label) cell.dataset.label = label;
  }
  table.classList.add('stacked');
}
