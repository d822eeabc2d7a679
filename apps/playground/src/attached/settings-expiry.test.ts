/** Tests when `attach` concludes that the nodes have dropped their faults. */
import { expect, onTestFinished, test, vi } from "vitest";
import { SettingsExpiry } from "./settings-expiry.ts";

test.each([
  ["monotonic", "performance"],
  ["wall", "Date"],
] as const)(
  "the settings expire once, 8 seconds of the %s clock after the last contact",
  (_, clock) => {
    vi.useFakeTimers({ toFake: ["performance", "Date"] });
    onTestFinished(() => void vi.useRealTimers());
    const pass = (ms: number): void => {
      const wallMs = Date.now();
      if (clock === "performance") vi.advanceTimersByTime(ms);
      vi.setSystemTime(clock === "Date" ? wallMs + ms : wallMs);
    };
    const onExpired = vi.fn<() => void>();
    const expiry = new SettingsExpiry(onExpired);
    pass(7999);
    expiry.recordContact();
    pass(7999);
    expiry.check();
    expect(onExpired).not.toHaveBeenCalled();
    pass(1);
    expiry.recordContact();
    expiry.check();
    expect(onExpired).toHaveBeenCalledOnce();
  },
);
