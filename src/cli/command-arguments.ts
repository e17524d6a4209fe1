/** One use of an option on the command line. */
export interface GivenOption {
  /** The name with its dashes, such as `--json`. */
  readonly name: string;
  /** Undefined for an option that takes no value. */
  readonly value?: string | undefined;
}

/** The parsed words that follow the name of a command. */
export class CommandArguments {
  /** The positional arguments. The parser has checked their number. */
  readonly operands: readonly string[];
  /** All uses of options, in the order of the command line. */
  readonly options: readonly GivenOption[];

  constructor(operands: readonly string[], options: readonly GivenOption[]) {
    this.operands = operands;
    this.options = options;
  }

  /** The value of `--environment-file`, an option of most commands. */
  get environmentFile(): string | undefined {
    return this.getValue('--environment-file');
  }

  has(option: string): boolean {
    return this.options.some(({ name }) => name === option);
  }

  /** Returns the value of the option's last use, or undefined if the option is not given. */
  getValue(option: string): string | undefined {
    return this.getValues(option).at(-1);
  }

  /** Returns the values of all uses of a repeatable option. */
  getValues(option: string): readonly string[] {
    const uses = this.options.filter(({ name }) => name === option);
    return uses.flatMap(({ value }) => value ?? []);
  }
}
