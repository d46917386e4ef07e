/** Measures a page in the browser: its width, and the contrast of each text with what is behind. */

import type {Page} from 'playwright-core';

export interface Looks {
  readonly screenWidth: number;
  readonly pageWidth: number;
  readonly texts: readonly {
    readonly text: string;
    readonly contrast: number;
    readonly isCut: boolean;
  }[];
}

/** Runs in the browser, so it is text: the types of a page are not those of the tests. */
const measure = `(() => {
  const canvas = document.createElement('canvas').getContext('2d', {willReadFrequently: true});
  const rgba = (colour) => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = colour;
    canvas.fillRect(0, 0, 1, 1);
    return [...canvas.getImageData(0, 0, 1, 1).data];
  };
  const light = ([r, g, b]) => {
    const part = (value) => {
      const share = value / 255;
      return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
    };
    return 0.2126 * part(r) + 0.7152 * part(g) + 0.0722 * part(b);
  };
  const behind = (element) => {
    for (let one = element; one !== null; one = one.parentElement) {
      const colour = rgba(getComputedStyle(one).backgroundColor);
      if (colour[3] === 255) return colour;
    }
    return [255, 255, 255, 255];
  };
  const isCut = (node) => {
    const range = document.createRange();
    range.selectNode(node);
    const text = range.getBoundingClientRect();
    for (let one = node.parentElement; one !== null; one = one.parentElement) {
      if (getComputedStyle(one).overflowX !== 'hidden') continue;
      const box = one.getBoundingClientRect();
      if (text.top < box.bottom && text.right > box.right + 1) return true;
    }
    return false;
  };
  const texts = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode() && texts.length < 2000) {
    const element = walker.currentNode.parentElement;
    const {width} = element.getBoundingClientRect();
    const text = walker.currentNode.textContent.trim();
    if (text === '' || width <= 1) continue;
    const [a, b] = [light(rgba(getComputedStyle(element).color)), light(behind(element))];
    const contrast = (Math.max(a, b) + 0.05) / (Math.min(a, b) + 0.05);
    texts.push({text, contrast: Math.round(contrast * 10) / 10, isCut: isCut(walker.currentNode)});
  }
  const {clientWidth, scrollWidth} = document.documentElement;
  return {screenWidth: clientWidth, pageWidth: scrollWidth, texts};
})()`;

export function readLooks(page: Page): Promise<Looks> {
  return page.evaluate<Looks>(measure);
}
