// Runs all tests in one process, which takes half the time of a process for each file.
import {readdirSync} from 'node:fs';

const files = readdirSync(new URL('.', import.meta.url)).filter(file => file.endsWith('.test.js'));
await Promise.all(files.map(file => import(`./${file}`)));
