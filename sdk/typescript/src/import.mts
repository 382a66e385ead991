// In Node.js, `import` gets the CommonJS build through this file. A program that also uses `require` then has one copy
// of each class, so `instanceof` works. Bundlers use the condition `module` for both.
export * from './index.js';
