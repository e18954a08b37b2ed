// Starts a browser that reaches only this machine.
import { type Browser, chromium } from 'playwright-core';
import { find, tool } from './tools.ts';

const executablePath = find(tool('chromium')) ?? find('chromium') ?? find('google-chrome');

export const withoutBrowser = executablePath === undefined && 'needs chromium';

export function launchBrowser(): Promise<Browser> {
  const args = [
    '--disable-gpu',
    '--disable-quic',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    '--no-proxy-server',
    '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
    '--font-render-hinting=none',
  ];
  return chromium.launch({ executablePath: executablePath!, args });
}
