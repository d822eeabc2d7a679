/**
 * Style sheet of the HTML report, in the web UI's theme. Colors identify keys; red marks errors.
 */

export const REPORT_STYLE = `
:root{color-scheme:dark light;--ground:#0d1117;--raised:#121821;--line:#232c39;--text:#e9e6df;
--muted:#94a0b0;--broken:#ff4d4f;--k0:#5898db;--k1:#e99e10;--k2:#bb719b;--k3:#39cb94;--k4:#f0e343;
--k5:#adb2fe;--k6:#ce5b14}
@media (prefers-color-scheme:light){:root{--ground:#f6f3ec;--raised:#fffdf8;--line:#dcd6c9;
--text:#1d232c;--muted:#5b6470;--broken:#c62020;--k0:#0091dd;--k1:#b47702;--k2:#8a2984;--k3:#3c8372;
--k4:#696100;--k5:#4d49bc;--k6:#741e00}}
*{box-sizing:border-box}
body{margin:0 auto;padding:20px 24px 40px;background:var(--ground);color:var(--text);
font:13px/1.45 Inter,system-ui,sans-serif}
header{max-width:76ch;margin-bottom:18px}
h1,.why,h2{font-family:Newsreader,"Iowan Old Style",Georgia,serif;font-weight:500;margin:0}
header a{display:inline-block;margin-bottom:14px;color:var(--muted);font-size:12px;
text-decoration-color:var(--line);text-underline-offset:3px}
header a:hover{color:var(--text)}
h1{font-size:32px;line-height:1.15}
.illegal h1{color:var(--broken)}
.why{font-size:17px;margin:4px 0 6px;overflow-wrap:anywhere}
h2{font-size:17px;margin:26px 0 8px}
p{margin:0}
.aside{margin:4px 0 0;max-width:80ch;overflow-wrap:anywhere}
.title,.muted{color:var(--muted);font-size:12px}
.title{margin-bottom:10px}
#help{max-width:100ch;margin-top:4px}
.bar{display:flex;flex-wrap:wrap;gap:6px;align-items:center;margin-bottom:8px}
#keys{display:flex;flex-wrap:wrap;gap:2px 10px;margin-left:10px;max-height:66px;overflow:auto}
button{font:inherit;color:inherit;background:none;border:1px solid var(--line);border-radius:6px;
min-height:26px;padding:2px 10px;cursor:pointer}
button:hover{border-color:var(--muted)}
:focus-visible{outline:2px solid var(--text);outline-offset:2px}
#keys button{min-height:24px;border:0;padding:2px 4px;font:12px "JetBrains Mono",ui-monospace,monospace;
max-width:24ch;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
#keys button[aria-pressed=false]{opacity:.4;text-decoration:line-through}
#keys i{display:inline-block;width:9px;height:9px;margin-right:5px}
#stage{position:relative;overflow:auto;height:min(62vh,680px);border:1px solid var(--line);
border-width:1px 0}
#canvas{position:sticky;top:0;left:0;display:block}
#room{position:absolute;top:0;left:0;pointer-events:none}
#told{min-height:38px;padding:8px 0 0;font:12px/1.5 "JetBrains Mono",ui-monospace,monospace;
overflow-wrap:anywhere}
table{border-collapse:collapse;font:12px/1.5 "JetBrains Mono",ui-monospace,monospace}
th,td{text-align:left;padding:2px 16px 2px 0;border-bottom:1px solid var(--line);
overflow-wrap:anywhere}
th{color:var(--muted);font-weight:400;white-space:nowrap}
td:nth-child(-n+4){font-variant-numeric:tabular-nums;white-space:nowrap}
.impossible td,.impossible b{color:var(--broken)}
td button{padding:0 6px}
details{margin-top:26px}
summary{cursor:pointer;color:var(--muted)}
#table{margin-top:8px;max-height:70vh;overflow:auto}
`;
