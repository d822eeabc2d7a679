/** A labeled dropdown for numeric settings. */
import "../styles/control.css";

interface NumberSelectProps {
  readonly label: string;
  /** The accessible name, if it differs from the label. */
  readonly name?: string;
  readonly values: readonly number[];
  /** The current value, or null if the targets have mixed values. */
  readonly value: number | null;
  readonly format: (value: number) => string;
  readonly onChange: (value: number) => void;
}

/** Renders a dropdown of preset values, adding the current value if it is not among them. */
export function NumberSelect({ label, name, values, value, format, onChange }: NumberSelectProps) {
  const isPreset = value === null || values.includes(value);
  const choices = isPreset ? values : [...values, value].toSorted((a, b) => a - b);
  return (
    <label className="control">
      {label}
      <select
        aria-label={name}
        data-control={label}
        value={value ?? ""}
        onChange={(event) => onChange(Number(event.target.value))}
      >
        {value === null ? (
          <option value="" disabled>
            mixed
          </option>
        ) : null}
        {choices.map((choice) => (
          <option key={choice} value={choice}>
            {format(choice)}
          </option>
        ))}
      </select>
    </label>
  );
}

export const formatDelay = (ms: number) => (ms === 0 ? "none" : `+${ms} ms`);
export const formatRate = (rate: number) => (rate === 0 ? "none" : `${Math.round(rate * 100)} %`);
